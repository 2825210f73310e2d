// Vercel's AI SDK asks a scripted model. It finds the server in OPENAI_BASE_URL, and uses the
// Responses API by default.
import { openai } from "@ai-sdk/openai";
import { generateText, isStepCount, Output, streamText, tool } from "ai";
import { z } from "zod";

const plain = { model: openai("ward"), telemetry: { isEnabled: false } };
const beds = tool({
  description: "Counts a ward's free beds.",
  inputSchema: z.object({ ward: z.string() }),
  execute: ({ ward }) => {
    console.log("beds:", ward);
    return "seven";
  },
});
const agent = { ...plain, instructions: "Be brief.", tools: { beds }, stopWhen: isStepCount(3) };
const question = { role: "user", content: "Cardiology?" };

console.log("whole:", (await generateText({ ...agent, messages: [question] })).text);
const streamed = streamText({ ...agent, messages: [question] });
console.log("streamed:", await streamed.text);
const messages = [question, ...(await streamed.responseMessages), { role: "user", content: "Thanks" }];
console.log("next:", (await generateText({ ...agent, messages })).text);
const output = Output.object({ schema: z.object({ urgency: z.enum(["low", "high"]) }) });
console.log("typed:", (await generateText({ ...plain, output, prompt: "Triage" })).output.urgency);
