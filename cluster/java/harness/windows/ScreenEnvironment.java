package javacluster.windows;

import java.awt.Component;
import java.awt.DisplayMode;
import java.awt.GraphicsConfiguration;
import java.awt.GraphicsDevice;
import java.awt.ImageCapabilities;
import java.awt.Rectangle;
import java.awt.Transparency;
import java.awt.geom.AffineTransform;
import java.awt.image.ColorModel;
import java.awt.image.DirectColorModel;
import java.awt.image.VolatileImage;
import sun.awt.image.SunVolatileImage;
import sun.java2d.SunGraphicsEnvironment;

/** A graphics environment with one screen of 24-bit colours, whose images are all in the heap. */
final class ScreenEnvironment extends SunGraphicsEnvironment {
    static final GraphicsConfiguration CONFIGURATION = new Configuration();

    private static final GraphicsDevice DEVICE = new Device();
    private static final ColorModel RGB = new DirectColorModel(24, 0xff0000, 0xff00, 0xff);
    private static final int REFRESH_RATE_HZ = 60;

    @Override
    protected int getNumScreens() {
        return 1;
    }

    @Override
    protected GraphicsDevice makeScreenDevice(int screen) {
        return DEVICE;
    }

    @Override
    public boolean isDisplayLocal() {
        return true;
    }

    /** A volatile image that asks for no acceleration, which would need X11. */
    static final class HeapImage extends SunVolatileImage {
        HeapImage(Component owner, int width, int height, int transparency) {
            super(owner, CONFIGURATION, width, height, null, transparency, new ImageCapabilities(false), 0);
        }
    }

    private static final class Device extends GraphicsDevice {
        @Override
        public int getType() {
            return TYPE_RASTER_SCREEN;
        }

        @Override
        public String getIDstring() {
            return "screen";
        }

        @Override
        public GraphicsConfiguration[] getConfigurations() {
            return new GraphicsConfiguration[] {CONFIGURATION};
        }

        @Override
        public GraphicsConfiguration getDefaultConfiguration() {
            return CONFIGURATION;
        }

        @Override
        public DisplayMode getDisplayMode() {
            return new DisplayMode(Limits.SCREEN_WIDTH, Limits.SCREEN_HEIGHT, RGB.getPixelSize(), REFRESH_RATE_HZ);
        }
    }

    private static final class Configuration extends GraphicsConfiguration {
        @Override
        public GraphicsDevice getDevice() {
            return DEVICE;
        }

        @Override
        public ColorModel getColorModel() {
            return RGB;
        }

        @Override
        public ColorModel getColorModel(int transparency) {
            return transparency == Transparency.OPAQUE ? RGB : ColorModel.getRGBdefault();
        }

        @Override
        public boolean isTranslucencyCapable() {
            return true;
        }

        @Override
        public AffineTransform getDefaultTransform() {
            return new AffineTransform();
        }

        @Override
        public AffineTransform getNormalizingTransform() {
            return new AffineTransform();
        }

        @Override
        public Rectangle getBounds() {
            return new Rectangle(Limits.SCREEN_WIDTH, Limits.SCREEN_HEIGHT);
        }

        @Override
        public VolatileImage createCompatibleVolatileImage(int width, int height, ImageCapabilities wanted, int transparency) {
            return new HeapImage(null, width, height, transparency);
        }
    }
}
