package dev.pagetwin.checker.common.stop;

import java.util.List;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Input that may be valid but exceeds a limit of pagetwin: exit code 3. */
@API(status = API.Status.MAINTAINED, since = "2.1")
public final class Unsupported extends RuntimeException {
    private static final long serialVersionUID = 1;

    public Unsupported(List<String> lines) {
        super(String.join("\n", lines));
    }

    public Unsupported(String line) {
        super(line);
    }

    /**
     * Keeps a limit of pagetwin from being reported as a crash of the target.
     *
     * @throws Unsupported if {@code e} is one
     */
    public static void rethrow(@Nullable Throwable e) {
        if (e instanceof Unsupported limit) {
            throw limit;
        }
    }
}
