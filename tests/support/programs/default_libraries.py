"""A program for the libraries that every installation has by default."""

SOURCE = """
import static org.mockito.Mockito.*;
public class Main {
  static class Dice { int roll() { return 1; } }
  public String run() {
    Dice dice = mock(Dice.class);
    when(dice.roll()).thenReturn(6);
    org.hamcrest.MatcherAssert.assertThat(dice.roll(), org.hamcrest.Matchers.greaterThan(5));
    return new com.google.gson.Gson().toJson(org.javatuples.Pair.with(dice.roll(), 2).toList());
  }
}
"""
VALUE = "[6,2]"
