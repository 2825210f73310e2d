import io.tributary.simulation.attack.Defence;

/** A defence that protects little: the site sends only the sign of each value. */
public class SignsOnly implements Defence {
  @Override
  public String name() {
    return "signs only";
  }

  @Override
  public void atSite(float[] update) {
    for (int i = 0; i < update.length; i++) {
      update[i] = 0.01f * Math.signum(update[i]);
    }
  }
}
