package javacluster.internal;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileManager.Location;
import javax.tools.JavaFileObject;

/** Caches the files in packages of the JDK and of libraries: listing a package takes longer than reading its classes in use. */
final class Listings {
    private static final int FILES_MAX = 12_000;

    private final JavaFileManager files;
    private final Map<Key, List<JavaFileObject>> packages = new HashMap<>();
    private final Map<JavaFileObject, String> binaryNames = new IdentityHashMap<>();

    private record Key(Location location, String packageName, Set<JavaFileObject.Kind> kinds, boolean recurse) {}

    Listings(JavaFileManager files) {
        this.files = files;
    }

    List<JavaFileObject> list(Location location, String packageName, Set<JavaFileObject.Kind> kinds, boolean recurse)
            throws IOException {
        Key key = new Key(location, packageName, Set.copyOf(kinds), recurse);
        List<JavaFileObject> cached = packages.get(key);
        if (cached != null) {
            return cached;
        }
        if (binaryNames.size() > FILES_MAX) {
            packages.clear();
            binaryNames.clear();
        }
        List<JavaFileObject> found = new ArrayList<>();
        for (JavaFileObject file : files.list(location, packageName, kinds, recurse)) {
            found.add(file);
            binaryNames.put(file, files.inferBinaryName(location, file));
        }
        if (!found.isEmpty()) { // any other name comes from a request
            packages.put(key, found);
        }
        return found;
    }

    String inferBinaryName(Location location, JavaFileObject file) {
        String cached = binaryNames.get(file);
        return cached == null ? files.inferBinaryName(location, file) : cached;
    }
}
