package javacluster.tests;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Keeps the tests' data files and their folders in place, although these folders are writable ({@code FileHook}).
 *
 * <p>The check precedes the operation, so another thread must not be able to change its answer. Programs can't create
 * symbolic links, and no fixed folder moves, so only a path with {@code ..} can come to mean a fixed file in between.
 * Such a path is judged by its last name.
 */
final class FixedFiles implements Predicate<String> {
    private final Set<Object> keys = new HashSet<>();
    private final Set<String> names = new HashSet<>();
    private boolean isHooked;

    private FixedFiles() {}

    /** Fixes these files and folders, and returns whether this JDK has the patch for that. */
    static boolean install(Collection<Path> paths) throws IOException {
        FixedFiles fixed = new FixedFiles();
        for (Path path : paths) {
            fixed.keys.add(readKey(path));
            fixed.names.add(path.getFileName().toString());
        }
        try {
            Class.forName("javacluster.internal.FileHook").getMethod("install", Predicate.class).invoke(null, fixed);
        } catch (ReflectiveOperationException noImage) {
            return false;
        }
        new File(".").delete();  // this can't succeed
        return fixed.isHooked;
    }

    @Override
    public boolean test(String name) {
        isHooked = true;
        try {
            Path path = Path.of(name);
            for (Path part : path) {
                if (part.toString().equals("..") && names.contains(path.getFileName().toString())) {
                    return true;
                }
            }
            return keys.contains(readKey(path));
        } catch (InvalidPathException unmappable) {  // `java.io` would replace characters of it
            return true;
        } catch (IOException absent) {
            return false;
        }
    }

    private static Object readKey(Path path) throws IOException {
        return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
    }
}
