package io.tributary.common.page;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;

/**
 * The metrics of one scrape. They are read from what the process knows anyway, so they cost nothing
 * until a monitor asks.
 */
public final class Metrics {
  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

  public Metrics() {
    new JvmMemoryMetrics().bindTo(registry);
  }

  /**
   * A value that goes up and down, unless it is null; its name ends in its unit. Labels and their
   * values come by turns.
   */
  public void gauge(String name, String help, Number value, String... labels) {
    if (value != null) {
      Gauge.builder("tributary." + name, () -> value)
          .description(help)
          .tags(labels)
          .register(registry);
    }
  }

  /** A value that only grows, but for a restart. */
  public void counter(String name, String help, long value, String... labels) {
    Counter.builder("tributary." + name)
        .description(help)
        .tags(labels)
        .register(registry)
        .increment((double) value);
  }

  /** Returns them in the text format of Prometheus, once. */
  public String scrape() {
    try {
      return registry.scrape();
    } finally {
      registry.close();
    }
  }
}
