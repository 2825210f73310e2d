/** Writes a trained model for Hugging Face, llama.cpp, ONNX, DL4J or XGBoost. */
package io.tributary.training.export;
