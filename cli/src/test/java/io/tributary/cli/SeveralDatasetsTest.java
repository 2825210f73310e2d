package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Sites without a default data set, by the commands that people give. */
@Timeout(300)
class SeveralDatasetsTest extends ExampleFederation {
  @Test
  @Tag("slow")
  void aStudyOnANamedDatasetIsCheckedApprovedTrainedAndUsed() throws Exception {
    federate("patients");
    change("job.yaml", "rounds: 15", "rounds: 2\ndataset: hearts");
    change(
        "north.yaml",
        "(?m)^data:.*",
        "datasets: {hearts: {path: north.csv, policy: {approval: steward}}, other: new.csv}");
    change("south.yaml", "(?m)^data:", "datasets:\n hearts:");
    assertThat(run(2, "client data --config ~north.yaml")).contains("among hearts, other");
    assertThat(run(0, "client data --config ~north.yaml --dataset other")).contains("new.csv");
    assertThat(run(3, "client data --config ~north.yaml --job ~statistics.yaml"))
        .contains("no default data set");
    assertThat(
            run(
                0,
                "job new --from ~north.csv --label disease --config ~north.yaml --dataset hearts"))
        .contains("\ndataset: hearts");
    run(0, "client data --config ~south.yaml --job ~job.yaml");
    start("north", "south");
    Files.delete(directory.resolve("new.csv"));
    run(0, "client explain --config ~north.yaml --job ~job.yaml");
    run(0, "client approve patients --config ~north.yaml");
    train();
    Files.copy(directory.resolve("south.csv"), directory.resolve("new.csv"));
    assertThat(
            run(
                0,
                "predict --config ~south.yaml --data ~new.csv --model "
                    + finished.get("south").take()))
        .contains("invented-301");
  }

  @Test
  void aNewJobAsksTheDatabaseAgain() throws Exception {
    String url = "jdbc:sqlite:" + directory.resolve("t.db");
    Files.writeString(directory.resolve("t.sql"), "SELECT x, kind FROM t");
    federate("patients");
    change(
        "north.yaml",
        "(?m)^data:.*",
        "datasets: {query: {path: t.sql, database: {url: '" + url + "'}}}");
    try (Connection database = DriverManager.getConnection(url);
        Statement sql = database.createStatement()) {
      sql.execute(
          "CREATE TABLE t AS WITH RECURSIVE n(i) AS (SELECT 1 UNION SELECT i + 1 FROM n WHERE i < 200) SELECT i / 50.0 AS x, char(97 + i % 2) AS kind FROM n");
      start("north");
      assertThat(rowsTrainedOn("first")).isBetween(100, 200);
      sql.execute("DELETE FROM t WHERE x > 1");
    }
    assertThat(rowsTrainedOn("second")).isBetween(25, 50);
  }

  private int rowsTrainedOn(String job) throws Exception {
    Files.writeString(
        directory.resolve("job.yaml"),
        """
        name: %s
        dataset: query
        sites: [north]
        rounds: 1
        model: {preset: logistic-regression}
        data: {features: [{name: x, range: [0, 4]}], label: {name: kind, classes: [a, b]}}
        local: {learning-rate: 0.1, steps: 1}
        """
            .formatted(job));
    train();
    return json("job show --config ~coordinator.yaml " + job)
        .at("/status/history/1/sites/0/weight")
        .asInt();
  }

  @Test
  void aHomeKeepsItsReceiptsWhenItGetsItsFirstNamedDataset() throws Exception {
    federate("patients");
    change("job.yaml", "rounds: 15", "rounds: 1");
    start("south", "north");
    train();
    change("north.yaml", "(?m)^data:", "datasets: {other: new.csv}\ndata:");
    for (int restart = 0; restart < 2; restart++) {
      open.pop().close();
      start("north");
    }
    assertThat(run(0, "client receipts verify --config ~north.yaml")).contains("patients");
  }
}
