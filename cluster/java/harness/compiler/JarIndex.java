package javacluster.internal;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The classes of a jar on disk, by package. The jar is mapped, so only its index takes heap.
 *
 * <p>Indexes are cached by the jar's contents. A compilation sees only those that its own request names.
 */
final class JarIndex {
    /** Classes of all cached indexes; each takes some 150 bytes. */
    private static final int CACHED_CLASSES_MAX = 160_000;

    /** What each index counts in addition to its classes, which bounds the number of mappings. */
    private static final int OVERHEAD = 200;

    private static final Map<String, JarIndex> CACHE = new LinkedHashMap<>(16, 0.75f, true);
    private static int cachedClasses;

    final Map<String, List<Jar.Entry>> packages = new HashMap<>();
    private int classes;

    private JarIndex(List<Jar.Entry> entries) {
        for (Jar.Entry entry : entries) {
            if (entry.isClass()) {
                String packageName = entry.name().substring(0, Math.max(entry.name().lastIndexOf('/'), 0));
                packages.computeIfAbsent(packageName.replace('/', '.'), none -> new ArrayList<>()).add(entry);
                classes++;
            }
        }
    }

    /**
     * Returns the index of a jar.
     *
     * @param name for messages
     * @param key identifies its contents
     * @throws Support.Damaged if it can't be read
     */
    static JarIndex load(String name, String key, String path) throws Support.Damaged {
        JarIndex index = CACHE.get(key);
        if (index != null) {
            return index;
        }
        try (FileChannel file = FileChannel.open(Path.of(path))) {
            index = new JarIndex(Jar.entries(name, file.map(FileChannel.MapMode.READ_ONLY, 0, file.size())));
        } catch (IOException unreadable) {
            throw new Support.Damaged(name, "the compiler can't read this jar");
        }
        cachedClasses += index.classes + OVERHEAD;
        for (Iterator<JarIndex> oldest = CACHE.values().iterator();
                cachedClasses > CACHED_CLASSES_MAX && oldest.hasNext();
                oldest.remove()) {
            cachedClasses -= oldest.next().classes + OVERHEAD;
        }
        CACHE.put(key, index);
        return index;
    }
}
