package io.tributary.common.algorithm;

import com.fasterxml.jackson.annotation.JsonRootName;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import io.tributary.common.config.Kinds;

/**
 * The job's {@code algorithm}: a name with its parameters. See {@code docs/reference/algorithms.md}
 * for when to use which.
 *
 * @param name default {@link FedAvg}
 */
@JsonRootName("algorithm")
@JsonSerialize(using = Kinds.Writer.class)
@JsonDeserialize(using = Kinds.Reader.class)
public record AlgorithmRules(Algorithm name) {
  /** Fills the default. */
  public AlgorithmRules {
    name = name == null ? new FedAvg() : name;
  }

  /** Whether the algorithm needs the number of all sites, and the job does not state it. */
  public boolean lacksSites() {
    return Kinds.components(name.getClass()).containsKey("sites")
        && !Kinds.parameters(name).containsKey("sites");
  }

  /** The same in a federation of so many sites, unless the job states its own number. */
  public AlgorithmRules among(int sites) {
    return lacksSites()
        ? new AlgorithmRules((Algorithm) Kinds.with((Record) name, "sites", sites))
        : this;
  }
}
