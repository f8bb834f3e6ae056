package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.model.report.diagram.SeenOnLinux;
import java.util.List;

/** The committed arrows that stock kernels were seen to take, from {@code pagetwin linux conform --record}. */
public final class Recordings {
    private static final List<String> FILES = List.of("linux-6.12.tsv", "linux-7.3.tsv");

    private Recordings() {}

    /** One recording for each release, the oldest first. */
    public static List<SeenOnLinux> committed() {
        return FILES.stream()
                .map(file -> SeenOnLinux.parse(Resource.text(Recordings.class, file)))
                .toList();
    }
}
