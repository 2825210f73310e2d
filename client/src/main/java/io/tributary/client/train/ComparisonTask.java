package io.tributary.client.train;

import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelToCompare;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * A job that compares models, as one site does it.
 *
 * @param readHere whether a model's training may have read the data set that this job scores
 * @param mainScoreOnly whether the site tells only one score of a classifier, as in a training job
 */
@NullMarked
public record ComparisonTask(
    JobSpec job, Predicate<ModelToCompare.Training> readHere, boolean mainScoreOnly) {}
