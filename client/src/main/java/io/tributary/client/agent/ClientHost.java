package io.tributary.client.agent;

import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.client.task.ClientStatus;
import io.tributary.client.task.TaskRunner;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.tls.SiteName;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Several sites in one process, each with its own certificate, connection, home, outbox and data;
 * what {@code tributary client start --config a.yaml --config b.yaml} runs.
 *
 * <pre>
 *   site a: agent ─┐
 *   site b: agent ─┼─ turns ─► training thread ─► one engine
 *   site c: agent ─┘
 * </pre>
 *
 * <p>All are opened before any of them connects, so that a mistake in one file starts nothing.
 * Later they are independent: one that fails is told of and leaves the others at work.
 */
public final class ClientHost implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClientHost.class);

  /** Most sites of one process: each has threads and buffers of its own. */
  public static final int MAX_SITES = 256;

  private final ThreadPoolExecutor training = TaskRunner.trainingThread();
  private final SiteTrainers.OnSharedEngines trainers = new SiteTrainers.OnSharedEngines();
  private final List<ClientAgent> agents = new ArrayList<>();

  private boolean closed; // guarded by this

  private ClientHost() {}

  /**
   * Opens all sites on the default trainers.
   *
   * @param files a YAML file each
   * @param untilDone whether each site ends with the coordinator's farewell
   * @throws UserErrorException naming the file, if one of them cannot be used; nothing was started
   */
  public static ClientHost open(List<Path> files, boolean untilDone) {
    ClientHost host = new ClientHost();
    host.openAll(files, AgentOptions.with(host.trainers).untilDone(untilDone));
    return host;
  }

  /** The same with other trainers. */
  static ClientHost open(List<Path> files, AgentOptions options) {
    ClientHost host = new ClientHost();
    host.openAll(files, options);
    return host;
  }

  /** See {@link ClientCore#whenFinished}; a site is named by the place of its file, from 0. */
  public void whenFinished(int site, Consumer<Path> audience) {
    agents.get(site).whenFinished(audience);
  }

  private void openAll(List<Path> files, AgentOptions options) {
    try {
      if (files.isEmpty() || files.size() > MAX_SITES) {
        throw new UserErrorException(
            UserErrorException.Kind.USAGE,
            files.size() + " sites are named but one process hosts 1 to " + MAX_SITES);
      }
      List<SiteConfig> configs = files.stream().map(SiteConfig::read).toList();
      Map<SiteName, Path> names = new HashMap<>();
      for (int i = 0; i < files.size(); i++) {
        open(files.get(i), configs.get(i), options, names);
      }
    } catch (RuntimeException | Error e) {
      close();
      throw e;
    }
  }

  private void open(Path file, SiteConfig config, AgentOptions options, Map<SiteName, Path> names) {
    try {
      ClientAgent agent = ClientAgent.open(config, options, Optional.of(training));
      agents.add(agent);
      agent.servePage(config);
      Path other = names.put(agent.site(), file);
      if (other != null) {
        throw new UserErrorException(
            UserErrorException.Kind.USAGE,
            "its certificate is that of site %s, which %s has too: each site has its own"
                .formatted(agent.site(), other));
      }
    } catch (UserErrorException e) {
      throw new UserErrorException(e.kind(), "site file " + file + ": " + e.getMessage(), e);
    }
  }

  /**
   * Starts all sites and waits until all have ended; then everything is closed.
   *
   * @return how each ended, in the order of the files
   */
  public List<AgentEnding> run() {
    for (ClientAgent agent : agents) {
      var unused =
          agent
              .ending()
              .thenAccept(ending -> {
                if (ending.kind().exitCode() != 0 && agents.size() > 1) {
                  LOG.error("site={} has ended: {}", agent.site(), ending.message());
                }
              });
    }
    agents.forEach(ClientAgent::start);
    List<AgentEnding> how = agents.stream().map(agent -> agent.ending().join()).toList();
    close();
    return how;
  }

  /** What each site does now; never completes once they have ended. */
  public CompletableFuture<List<ClientStatus>> status() {
    List<CompletableFuture<ClientStatus>> all = agents.stream().map(ClientAgent::status).toList();
    return CompletableFuture.allOf(all.toArray(CompletableFuture[]::new))
        .thenApply(nothing -> all.stream().map(CompletableFuture::join).toList());
  }

  /** Has SIGTERM and Ctrl-C {@link #close} the sites before the process ends. */
  public void closeAtShutdown() {
    Runtime.getRuntime().addShutdownHook(new Thread(this::close, "site-host-shutdown"));
  }

  /**
   * Stops all sites in order and within a bound, all at the same time. Callable from any thread, at
   * any time, more than once.
   */
  @Override
  public synchronized void close() {
    if (closed) {
      return;
    }
    closed = true;
    List<Thread> closing = new ArrayList<>();
    for (ClientAgent agent : agents) {
      Thread thread = new Thread(agent::close, "close-" + agent.site());
      thread.start();
      closing.add(thread);
    }
    try {
      for (Thread thread : closing) {
        thread.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    training.shutdown();
    if (training.getActiveCount() == 0) {
      trainers.close();
    }
  }
}
