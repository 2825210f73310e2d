package io.tributary.simulation.virtual;

import io.tributary.client.data.images.SiteImages;
import io.tributary.client.data.site.SiteData;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.Sha256;
import io.tributary.common.usage.Require;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.List;
import java.util.SortedMap;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Images for a pretrained model. All images of a patient go to one site.
 *
 * @param parts the images of each folder, table or value of a site column: the sites of {@code
 *     by-file}
 */
@NullMarked
public record ImageRecords(SortedMap<String, SiteImages> parts, boolean dealsByTargets)
    implements SimulatedRecords {

  /** Images whose run is not known yet. */
  public ImageRecords(SortedMap<String, SiteImages> parts) {
    this(parts, false);
  }

  @Override
  public ImageRecords forRun(JobSpec job, Partition partition, Path out, Consumer<String> warnings)
      throws IOException {
    return new ImageRecords(parts, needsTargets(job, partition, out, warnings));
  }

  @Override
  public SiteData all() {
    return SiteData.ofImages(SiteImages.concat(parts.values()));
  }

  @Override
  public SortedMap<String, List<Integer>> naturalSites(JobSpec job) {
    return SimulatedRecords.numbered(parts, SiteImages::count);
  }

  @Override
  public void requireDealable(Partition partition, int sites, int classes, int groups) {
    Require.that(
        !(partition instanceof Partition.Noise),
        "--partition " + partition + " does not go with a pretrained model: choose another one");
    Require.that(
        sites <= groups,
        "--sites is %d but the images are of only %d patients or files: lower --sites or give more by --data"
            .formatted(sites, groups));
  }

  @Override
  public Parcel pack(List<SourceText> files) {
    parts.keySet().forEach(name -> files.add(new SourceText(name, new byte[0])));
    Parcel.Form form = dealsByTargets ? Parcel.Form.IMAGES_BY_TARGETS : Parcel.Form.IMAGES;
    return new Parcel(form, digest() + ".images", null, null);
  }

  @Override
  public void share(Cluster cluster, Path scratch) throws IOException {
    Path archive = scratch.resolve(digest() + ".images");
    SiteImages.pack(parts.values(), archive);
    cluster.share(archive);
  }

  @Override
  public String unit() {
    return "images";
  }

  @Override
  public String digest() {
    MessageDigest digest = Sha256.begin();
    parts.forEach((name, images) -> {
      for (int image = 0; image < images.count(); image++) {
        digest.update(
            List.of(name, images.identity(image), images.group(image), images.label(image))
                .toString()
                .getBytes(StandardCharsets.UTF_8));
      }
    });
    return Sha256.hex(digest);
  }
}
