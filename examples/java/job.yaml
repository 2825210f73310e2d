name: messages
model: {from: sentence-transformers/all-MiniLM-L6-v2}
data: {classes: [bill, visit]}
