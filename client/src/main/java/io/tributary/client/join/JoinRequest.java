package io.tributary.client.join;

import io.tributary.client.config.TrainerRules;
import io.tributary.common.job.Requirement;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a site states when it joins. Null leaves the default, or what an earlier join has written.
 *
 * @param directory for key, client.yaml and state; by default site-NAME
 * @param dataKeys more keys under {@code data} in the site's file, such as {@code text} and {@code
 *     label}
 * @param postQuantum whether to allow only the post-quantum key exchange
 * @param trainers which bring their own data; may be empty
 * @param ownTrainer whether a Java program will give the site its trainer, so that it needs no data
 * @param require what the site requires of every job; null asks the listener
 * @param steward whether a person at the site approves each job
 * @param newRoot whether a site that has joined before may move to another root
 * @param httpsCa the authority of an ingress's own certificate; by default the system's
 */
public record JoinRequest(
    @Nullable Path directory,
    @Nullable Path data,
    Map<String, Object> dataKeys,
    @Nullable String proxy,
    boolean postQuantum,
    @Nullable Integer threads,
    List<TrainerRules> trainers,
    boolean ownTrainer,
    @Nullable Requirement require,
    boolean steward,
    boolean newRoot,
    @Nullable Path httpsCa) {}
