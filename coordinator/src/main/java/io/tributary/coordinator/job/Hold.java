package io.tributary.coordinator.job;

import io.tributary.common.tls.SiteName;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * A point at which a job with a quorum may wait for further sites.
 *
 * @param asked the sites of the first evaluation, if the job has not got beyond that
 * @param lacking gives the classes of which some sites have shown no record, unless that is hidden
 */
@NullMarked
public record Hold(
    Optional<Set<SiteName>> asked, Function<Set<SiteName>, Optional<List<String>>> lacking) {}
