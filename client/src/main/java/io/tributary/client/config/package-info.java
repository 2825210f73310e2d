/** The parts of a site's configuration: its policy, budgets, data sets and choices for training. */
package io.tributary.client.config;
