import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.module.ModuleDescriptor;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import jdk.internal.jimage.BasicImageReader;
import jdk.internal.jimage.ImageLocation;
import jdk.internal.module.ModuleInfoExtender;
import jdk.tools.jlink.internal.BasicImageWriter;
import jdk.tools.jlink.internal.ImageResourcesTree;
import jdk.tools.jlink.internal.ResourcePoolManager;
import jdk.tools.jlink.internal.plugins.SystemModulesPlugin;
import jdk.tools.jlink.plugin.ResourcePoolEntry;

/**
 * Copies a modules file, with other classes in {@code java.base}, by the means of {@code jlink}.
 *
 * <p>{@code jlink} itself takes four times as much CPU time: it unpacks modules twice, to compare their digests.
 */
final class Image {
    /** Classes that {@code jlink} generates: they describe all modules, and name the packages of each. */
    private static final String GENERATED = "/java.base/jdk/internal/module/SystemModules$";

    private static final String DESCRIPTION = "/java.base/module-info.class";

    private Image() {}

    /** The arguments are the modules file, a directory with the classes, and the file to be written. */
    public static void main(String[] argv) throws IOException {
        try (BasicImageReader image = BasicImageReader.open(Path.of(argv[0]))) {
            ResourcePoolManager old = new ResourcePoolManager(image.getByteOrder());
            Map<String, byte[]> added = classes(Path.of(argv[1]));
            added.put(DESCRIPTION, description(image.getResource(DESCRIPTION), added.keySet()));
            added.forEach((path, content) -> old.add(ResourcePoolEntry.create(path, content)));
            for (String path : image.getEntryNames()) {
                boolean index = ImageResourcesTree.isTreeInfoResource(path);
                if (!index && !path.startsWith(GENERATED) && !added.containsKey(path)) {
                    old.add(new Copied(path, image, image.findLocation(path)));
                }
            }
            ResourcePoolManager all = new ResourcePoolManager(image.getByteOrder());
            new SystemModulesPlugin().transform(old.resourcePool(), all.resourcePoolBuilder());
            write(all, Path.of(argv[2]));
        }
    }

    private static Map<String, byte[]> classes(Path directory) throws IOException {
        Map<String, byte[]> found = new HashMap<>();
        try (Stream<Path> files = Files.walk(directory).filter(Files::isRegularFile)) {
            for (Path file : files.toList()) {
                found.put("/java.base/" + directory.relativize(file), Files.readAllBytes(file));
            }
        }
        return found;
    }

    /** The module's description names all of its packages. */
    private static byte[] description(byte[] old, Set<String> added) throws IOException {
        Set<String> packages = new HashSet<>(ModuleDescriptor.read(ByteBuffer.wrap(old)).packages());
        for (String path : added) {
            packages.add(path.substring("/java.base/".length(), path.lastIndexOf('/')).replace('/', '.'));
        }
        return ModuleInfoExtender.newExtender(new ByteArrayInputStream(old)).packages(packages).toByteArray();
    }

    /** The file begins with an index of paths; the directories follow the content. */
    private static void write(ResourcePoolManager all, Path file) throws IOException {
        BasicImageWriter index = new BasicImageWriter(all.byteOrder());
        List<ResourcePoolEntry> entries = all.entries().toList();
        List<String> paths = new ArrayList<>();
        long end = 0;
        for (ResourcePoolEntry entry : entries) {
            index.addLocation(entry.path(), end, 0, entry.contentLength());
            paths.add(entry.path());
            end += entry.contentLength();
        }
        ImageResourcesTree directories = new ImageResourcesTree(end, index, paths);
        try (DataOutputStream out = new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(file)))) {
            out.write(index.getBytes());
            for (ResourcePoolEntry entry : entries) {
                entry.write(out);
            }
            directories.addContent(out);
        }
    }

    /** A resource that is read only when it is written, as all together may not fit into the memory. */
    private record Copied(String path, BasicImageReader image, ImageLocation location) implements ResourcePoolEntry {
        @Override
        public String moduleName() {
            return location.getModule();
        }

        @Override
        public Type type() {
            return Type.CLASS_OR_RESOURCE;
        }

        @Override
        public long contentLength() {
            return location.getUncompressedSize();
        }

        @Override
        public InputStream content() {
            return new ByteArrayInputStream(contentBytes());
        }

        @Override
        public byte[] contentBytes() {
            return image.getResource(location);
        }
    }
}
