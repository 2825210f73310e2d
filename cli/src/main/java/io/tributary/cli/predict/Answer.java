package io.tributary.cli.predict;

/** What is said of one row; without values, the note says why. */
@SuppressWarnings("ArrayRecordComponent") // never compared
record Answer(double[] values, String explanation, String note) {
  static Answer none(String why) {
    return new Answer(new double[0], "", why);
  }
}
