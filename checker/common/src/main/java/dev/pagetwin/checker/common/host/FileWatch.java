package dev.pagetwin.checker.common.host;

import dev.pagetwin.checker.common.stop.Stop;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Detects saves by polling stamps. Not thread-safe.
 *
 * @param <K> a file, or whatever else has a stamp
 */
public final class FileWatch<K extends Object> {
    private final Duration quietPeriod;
    private final Supplier<Map<K, String>> stamps;

    private final Map<K, String> initialStamps = new HashMap<>();

    /** A file stays here even if it returns to its initial state. */
    private final Set<K> changed = new HashSet<>();

    /**
     * @param quietPeriod a save may take several writes, so it is complete once the stamps stay the same for this long
     * @param stamps gives a map that does not change afterwards
     */
    public FileWatch(Duration quietPeriod, Supplier<Map<K, String>> stamps) {
        this.quietPeriod = quietPeriod;
        this.stamps = stamps;
    }

    /** The inode, size and change time, which every save changes, in place or by rename. Empty without a file. */
    public static String stampOf(Path file) {
        try {
            return Files.readAttributes(file, "unix:ino,size,ctime").toString();
        } catch (IOException missing) {
            return "";
        }
    }

    /** Call this before the files are read, so that no save is missed. */
    public void begin() {
        beginAt(stamps.get());
    }

    private void beginAt(Map<K, String> now) {
        changed.clear();
        initialStamps.clear();
        initialStamps.putAll(now);
    }

    /** For files that are watched only from now on, and so must not count as created. */
    public void addInitialStamps(Map<K, String> further) {
        further.forEach(initialStamps::putIfAbsent);
    }

    /** Once true, it stays true until the watch begins again. */
    public boolean hasChanged() {
        poll();
        return !changed.isEmpty();
    }

    /** Once a save is complete, begins again and returns what it has changed. Empty if the command stops first. */
    public Set<K> awaitSave(Stop stop) {
        Map<K, String> latest = poll();
        while (!stop.shouldStop()) {
            LockSupport.parkNanos(quietPeriod.toNanos());
            Map<K, String> earlier = latest;
            latest = poll();
            if (latest.equals(earlier) && !changed.isEmpty()) {
                Set<K> saved = Set.copyOf(changed);
                beginAt(latest);
                return saved;
            }
        }
        return Set.of();
    }

    private Map<K, String> poll() {
        Map<K, String> now = stamps.get();
        Stream.concat(now.keySet().stream(), initialStamps.keySet().stream())
                .filter(key -> !Objects.equals(now.get(key), initialStamps.get(key)))
                .forEach(changed::add);
        return now;
    }
}
