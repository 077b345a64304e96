package javacluster.sound;

import javax.sound.sampled.BooleanControl;
import javax.sound.sampled.Control;
import javax.sound.sampled.FloatControl;

/** The controls of a line, with the ranges of a desktop's mixer. They only remember their values. */
final class Controls {
    private static final float GAIN_MIN_DB = -80;
    private static final float GAIN_MAX_DB = 6.0206f;
    private static final float STEPS = 128;

    private Controls() { }

    static Control[] create() {
        Control mute = new BooleanControl(BooleanControl.Type.MUTE, false, "True", "False") { };
        return new Control[] {new Gain(), mute, createSide(FloatControl.Type.BALANCE), createSide(FloatControl.Type.PAN)};
    }

    private static Control createSide(FloatControl.Type type) {
        return new FloatControl(type, -1, 1, 1 / STEPS, -1, 0, "", "Left", "Center", "Right") { };
    }

    private static final class Gain extends FloatControl {
        Gain() {
            super(Type.MASTER_GAIN, GAIN_MIN_DB, GAIN_MAX_DB, -GAIN_MIN_DB / STEPS, -1, 0, "dB", "Minimum", "", "Maximum");
        }

        /** Accepts negative infinity, as the JDK's mixer does: programs mute with {@code 20 * log10(0)}. */
        @Override
        public void setValue(float decibels) {
            super.setValue(Math.max(decibels, GAIN_MIN_DB));
        }
    }
}
