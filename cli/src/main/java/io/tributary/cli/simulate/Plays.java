package io.tributary.cli.simulate;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.examples.shakespeare.RoleSites;
import io.tributary.examples.shakespeare.SpokenPlays;
import io.tributary.simulation.run.BuiltInTexts;
import io.tributary.simulation.virtual.Partition;
import io.tributary.simulation.virtual.SourceText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The plays by speaking role. With {@code by-file} they are dealt to sites as the demo deals them.
 */
public final class Plays implements BuiltInTexts {
  @Override
  public String name() {
    return "plays";
  }

  @Override
  public List<SourceText> read(Partition partition, int sites) throws IOException {
    List<SourceText> texts = new ArrayList<>();
    if (partition instanceof Partition.ByFile) {
      if (sites < RoleSites.MIN_SITES || sites > RoleSites.MAX_SITES) {
        throw new UserErrorException(
            Kind.USAGE,
            "--sites is %s but the plays by speaking role make %s to %s sites: choose --partition iid or dirichlet:A for more"
                .formatted(sites, RoleSites.MIN_SITES, RoleSites.MAX_SITES));
      }
      RoleSites.split(SpokenPlays.read(), sites)
          .forEach((site, text) -> texts.add(SourceText.of(site, text)));
    } else {
      SpokenPlays.read()
          .forEach(role -> texts.add(SourceText.of(role.play() + "/" + role.name(), role.text())));
    }
    return texts;
  }
}
