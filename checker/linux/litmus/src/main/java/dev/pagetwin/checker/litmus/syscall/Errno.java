package dev.pagetwin.checker.litmus.syscall;

import java.util.List;
import java.util.Map;

/** The names of Linux's error numbers on arm64. */
public final class Errno {
    private static final List<String> CONSECUTIVE_NAMES =
            List.of(("EPERM ENOENT ESRCH EINTR EIO ENXIO E2BIG ENOEXEC EBADF ECHILD"
                            + " EAGAIN ENOMEM EACCES EFAULT ENOTBLK EBUSY EEXIST EXDEV ENODEV ENOTDIR EISDIR EINVAL ENFILE"
                            + " EMFILE ENOTTY ETXTBSY EFBIG ENOSPC ESPIPE EROFS EMLINK EPIPE EDOM ERANGE EDEADLK ENAMETOOLONG"
                            + " ENOLCK ENOSYS ENOTEMPTY ELOOP")
                    .split(" "));

    private static final Map<Long, String> HIGHER_NAMES = Map.ofEntries(
            Map.entry(61L, "ENODATA"),
            Map.entry(75L, "EOVERFLOW"),
            Map.entry(95L, "EOPNOTSUPP"),
            Map.entry(110L, "ETIMEDOUT"),
            Map.entry(114L, "EALREADY"),
            Map.entry(115L, "EINPROGRESS"),
            Map.entry(122L, "EDQUOT"),
            Map.entry(125L, "ECANCELED"),
            Map.entry(131L, "ENOTRECOVERABLE"),
            Map.entry(133L, "EHWPOISON"),
            Map.entry(524L, "ENOTSUPP"));

    private Errno() {}

    public static List<String> commonNames() {
        return CONSECUTIVE_NAMES;
    }

    /** The result of a system call: {@code ENOMEM} for -12, and the number for one that is no known error. */
    public static String text(long result) {
        return result < 0 && result >= -CONSECUTIVE_NAMES.size()
                ? CONSECUTIVE_NAMES.get((int) -result - 1)
                : HIGHER_NAMES.getOrDefault(-result, Long.toString(result));
    }

    public static long resultOfName(String name) {
        return -1L - CONSECUTIVE_NAMES.indexOf(name);
    }

    public static boolean isName(String name) {
        return CONSECUTIVE_NAMES.contains(name) || HIGHER_NAMES.containsValue(name);
    }
}
