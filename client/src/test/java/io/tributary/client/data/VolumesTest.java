package io.tributary.client.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.data.files.FileFormats;
import io.tributary.client.data.files.NamedFiles;
import io.tributary.client.data.images.SiteImages;
import io.tributary.common.config.UserErrorException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class VolumesTest {
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"brain.nii", "brain.NII.gz"})
  void shouldRefuseNiftiAsAVolumeAloneInAFolderAndInATable(String name) throws IOException {
    Path folder = Files.createDirectories(directory.resolve("scans/ill")).getParent();
    Path volume = Files.write(folder.resolve("ill").resolve(name), new byte[352]);
    Path table = Files.writeString(directory.resolve("labels.csv"), "file,label\nbrain,ill\n");
    assertThat(List.of(volume, folder)).map(FileFormats::at).containsOnly(DataFormat.IMAGES);
    for (DataSource source :
        List.of(
            DataSource.of(volume.toString()),
            DataSource.of(folder.toString()),
            DataSource.builder().path(table.toString()).image("file").label("label").build())) {
      assertThatThrownBy(() -> SiteImages.read(source, null))
          .isInstanceOf(UserErrorException.class)
          .hasMessageContainingAll(name, "NIfTI", "volumes are not supported");
    }
  }

  @Test
  void shouldTakeANameWithoutItsEndingForTheImageBesideAVolume() throws IOException {
    Path image = Files.createFile(directory.resolve("brain.png"));
    Files.createFile(directory.resolve("brain.nii.gz"));
    assertThat(new NamedFiles(directory.resolve("labels.csv"), DataLimits.standard()).find("brain"))
        .containsExactly(image);
  }
}
