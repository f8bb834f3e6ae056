package dev.pagetwin.checker.linux.common.host;

import dev.pagetwin.checker.common.host.SetupException;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Function;

public final class CacheRoot {
    private CacheRoot() {}

    /**
     * An absolute path, which need not exist yet.
     *
     * @throws SetupException if the environment names no cache, and the home directory is not an absolute path
     */
    public static Path standard() {
        return standard(System.getenv(), userHome().toString()).toAbsolutePath().normalize();
    }

    /** Prefers HOME, since Java's {@code user.home} is {@code ?} for a uid with no passwd entry. */
    static Path userHome() {
        String home = System.getenv().getOrDefault("HOME", "");
        return Path.of(home.isEmpty() ? System.getProperty("user.home", "") : home);
    }

    /** @throws SetupException if the environment names no cache, and the home directory is not an absolute path */
    public static Path standard(Map<String, String> environment, String home) {
        Function<String, String> value = name -> environment.getOrDefault(name, "");
        if (!value.apply("PAGETWIN_KERNEL_CACHE").isEmpty()) {
            return Path.of(value.apply("PAGETWIN_KERNEL_CACHE"));
        }
        String caches = value.apply("XDG_CACHE_HOME");
        if (!caches.startsWith("/") && !home.startsWith("/")) {
            throw new SetupException("HOME: is not an absolute path to keep the cache in; set it, or give --cache");
        }
        Path base = caches.startsWith("/") ? Path.of(caches) : Path.of(home, ".cache");
        return base.resolve("pagetwin").resolve("kernel");
    }
}
