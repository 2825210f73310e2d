package io.tributary.client.train.data;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.common.job.JobSpec;
import io.tributary.training.examples.ExampleSource;
import java.util.List;
import java.util.Map;

/** Texts with entities, several labels or a number, and pairs of texts. */
final class AnnotatedTextData extends TextData {
  AnnotatedTextData(JobSpec job, SiteTexts site) {
    super(job, site);
  }

  @Override
  TargetTexts byRecord() {
    return TargetTexts.of(job, site.texts());
  }

  @Override
  ExampleSource drawSplit() {
    return byRecord().examples(job, recordPersons());
  }

  @Override
  public Misfits misfits() {
    return byRecord().misfits();
  }

  @Override
  public Map<String, Integer> unknownLabels() {
    return Misfits.of(job, site.texts()).labels();
  }

  @Override
  int truncated() {
    return byRecord().truncated();
  }

  @Override
  public Fit fit() {
    return orRefuse(() -> new Fit(truncated(), byRecord().absent(), misfits().labels()));
  }

  @Override
  public List<DataProblem> findings() {
    return withWarnings(super.findings(), byRecord().warnings());
  }
}
