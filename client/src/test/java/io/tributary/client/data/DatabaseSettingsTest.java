package io.tributary.client.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.data.files.DatabaseQuery;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DatabaseSettingsTest {
  @ParameterizedTest
  @CsvSource({
    "jdbc:mysql://db/a, true",
    "jdbc:mysql://db/a?useCursorFetch=false,",
    "jdbc:postgresql://db/a,"
  })
  void mySqlIsReadByACursorUnlessItsUrlDecides(String url, String cursor) {
    assertThat(
            DatabaseQuery.settings(new Database(url, null, null, null, null, null), "")
                .getProperty("useCursorFetch"))
        .isEqualTo(cursor);
  }
}
