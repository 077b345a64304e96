package javacluster.sound;

import javax.sound.sampled.Mixer;
import javax.sound.sampled.spi.MixerProvider;

/** Offers the silent mixer to {@code AudioSystem}. */
public class SilentMixerProvider extends MixerProvider {
    /** The JDK creates a provider for each look-up, but all lines belong to one mixer. */
    private static final Mixer MIXER = new SilentMixer();

    @Override
    public Mixer.Info[] getMixerInfo() {
        return new Mixer.Info[] {MIXER.getMixerInfo()};
    }

    @Override
    public Mixer getMixer(Mixer.Info info) {
        if (info != null && !isMixerSupported(info)) {
            throw new IllegalArgumentException("Unknown mixer: " + info);
        }
        return MIXER;
    }

    /** The provider in tests. Their clock skips once the program looks for a device. */
    public static final class Skipping extends SilentMixerProvider {
        static {
            Clock.startSkipping();
        }
    }
}
