/**
 * The part of Jinja that chat templates use, with Python's strings and lists. A template reaches no
 * Java object, and its time and memory are bounded.
 */
package io.tributary.training.jinja;
