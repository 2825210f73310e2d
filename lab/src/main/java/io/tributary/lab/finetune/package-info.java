/** Fine-tuning of real models, measured beside transformers, PEFT, Opacus and Flower. */
package io.tributary.lab.finetune;
