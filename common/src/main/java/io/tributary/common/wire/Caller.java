package io.tributary.common.wire;

import com.google.protobuf.ByteString;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.v1.Evidence;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * A site that has said a good hello and waits to be admitted.
 *
 * @param site whose certificate it showed
 * @param homeId random bytes of the directory in which it keeps its state; empty when it says none
 * @param address where it calls from
 * @param capabilities those of {@link #KNOWN} that it has said
 * @param evidence what it says that the coordinator has signed; not verified yet
 */
public record Caller(
    SiteName site,
    ByteString homeId,
    String address,
    List<String> capabilities,
    Evidence evidence) {
  /** Our own client is too old to get any job if it does not announce this. */
  public static final String FLOOR = "joint-steps/1";

  /** No site announces this. It is noted for a client that others have written to the protocol. */
  public static final String FOREIGN = "foreign";

  /** The site adds the noise of a private job. */
  public static final String PRIVATE_RECORDS = "private-records/1";

  /** The site masks its updates. */
  public static final String MASKED_SUMS = "masked-sums/1";

  /** The site trains only on the data set that a job names. */
  public static final String STUDIES = "studies/1";

  /** The site's trainer can solve a head. */
  public static final String SOLVED_HEADS = "solved-heads/1";

  /** The site knows {@code privacy.least-cell} in other jobs than a table's linear model. */
  public static final String POOLED_JOBS = "pooled-jobs/1";

  /** The site runs a base model's chat template. */
  public static final String CHAT_TEMPLATES = "chat-templates/1";

  /** The site can compare models. */
  public static final String COMPARISONS = "comparisons/1";

  /** What {@link #FLOOR} implies. The protocol's first version has a site announce each. */
  private static final String IMPLIED =
      """
      analyses/1 analyses/2 analyses/3 analyses/4 base-models/1
      chat/1 chat/2 external-corrections/1 text-tasks/1 peft/1 quantized-bases/1 heads/1
      solved-heads/2 noisy-heads/1 noisy-heads/2 encoders/1 encoders/2 decoders/1 windows/1
      prefixes/1 tables/2 tables/3 tables/4 whole-validation/1 vision/1 vision/2
      trained-tokens/1 class-weights/1 class-names/1 begin-tokens/1 min-passes/1 schedules/1
      decoders/2 tools/1 trainer-settings/1 task-jobs/1\
      """;

  /** What jobs may need of a site. */
  public static final List<String> CAPABILITIES =
      Stream.concat(
              Stream.of(
                  FLOOR,
                  PRIVATE_RECORDS,
                  MASKED_SUMS,
                  STUDIES,
                  SOLVED_HEADS,
                  POOLED_JOBS,
                  CHAT_TEMPLATES,
                  COMPARISONS),
              Stream.of(IMPLIED.split("\\s+")))
          .toList();

  /** The site takes a {@code JobNews}. */
  public static final String JOB_NEWS = "job-news/1";

  /** The site gets no task of a job before its {@code Consent}. */
  public static final String CONSENT = "consent/1";

  /**
   * The site answers every job with a {@code Consent} that covers its data too, and takes a {@code
   * CatalogueRequest}.
   */
  public static final String ANSWERS = "answers/1";

  /** The site takes a {@code PrivateReleases}. */
  public static final String PRIVATE_RELEASES = "private-releases/1";

  /** All that a coordinator knows. */
  public static final List<String> KNOWN =
      Stream.concat(CAPABILITIES.stream(), Stream.of(JOB_NEWS, CONSENT, PRIVATE_RELEASES, ANSWERS))
          .toList();

  /** Bytes of a home's id. */
  public static final int HOME_ID_BYTES = 16;

  /**
   * Checks the id.
   *
   * @throws ProtocolException when it has another length
   */
  public Caller {
    Objects.requireNonNull(site, "site");
    Objects.requireNonNull(address, "address");
    if (!homeId.isEmpty() && homeId.size() != HOME_ID_BYTES) {
      throw new ProtocolException(
          "hello has a home_id of %d bytes: say %d, or none"
              .formatted(homeId.size(), HOME_ID_BYTES));
    }
  }

  /** A site that shows no evidence. */
  public Caller(SiteName site, ByteString homeId, String address, List<String> capabilities) {
    this(site, homeId, address, capabilities, Evidence.getDefaultInstance());
  }
}
