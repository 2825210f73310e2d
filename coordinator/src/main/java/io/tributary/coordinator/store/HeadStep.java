package io.tributary.coordinator.store;

import io.tributary.common.algorithm.FoldCounts;
import io.tributary.common.algorithm.FoldInput;
import io.tributary.common.exchange.Exchanges;
import io.tributary.common.exchange.HeadState;
import io.tributary.common.exchange.Stage;
import io.tributary.common.head.HeadSums;
import io.tributary.common.head.LastLayer;
import io.tributary.common.masks.MaskedSum;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.FloatFile;
import io.tributary.common.wire.Digest;
import io.tributary.coordinator.job.ExchangeSites;
import io.tributary.coordinator.job.JobMasks;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Makes the next head from the sums of an exchange, for the job and for its replay. */
@NullMarked
record HeadStep(Ledger ledger, JobRow job, int sequence, HeadState state) {
  /** The {@link FloatFile#checksum} of each file, and how the uploads have counted. */
  record Written(long model, long state, FoldCounts counts) {}

  /** Writes the unsealed model and state of that name. */
  Written write(
      Path base, Digest baseDigest, List<FoldInput> uploads, ModelDirectory into, String name)
      throws IOException {
    LastLayer layer = Exchanges.layer(job.spec());
    Stage stage = state.after(sequence - 1);
    Optional<HeadSums> total = Optional.empty();
    FoldCounts counts = new FoldCounts(1, Map.of());
    if (!ExchangeSites.lacksOne(ledger, job, sequence, stage, uploads.size())) {
      MaskedSum sum = JobMasks.sum(ledger, job, sequence, stage, baseDigest, uploads);
      total =
          Optional.of(
              HeadSums.read(
                  layer.shape(), stage.isCensus(), Exchanges.format(job.spec()).join(sum.sums())));
      counts = sum.counts();
    }
    try (FloatFile from = FloatFile.open(base);
        FloatFile to = FloatFile.create(into.unsealedFile(name))) {
      float[] head = state.advance(sequence, layer.read(from), total);
      long values = from.sizeBytes() / Float.BYTES;
      float[] piece = new float[FloatFile.PIECE_VALUES];
      long checksum = 0;
      for (long at = 0; at < values; at += piece.length) {
        int count = (int) Math.min(piece.length, values - at);
        from.read(at, piece, 0, count);
        layer.write(head, piece, (int) at);
        to.write(at, piece, 0, count);
        checksum += FloatFile.checksum(at, piece, 0, count);
      }
      return new Written(checksum, state.write(into.unsealedStateFile(name)), counts);
    }
  }
}
