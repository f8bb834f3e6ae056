package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.common.host.Sandbox;
import dev.pagetwin.checker.linux.guest.setup.HostPackages;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** The programs of the host that kbuild runs. pagetwin does not fetch these. */
public final class HostTools {
    /** Being on PATH is not enough: gcc needs libc's headers, and flex and bison need m4. */
    private static final String TRIAL = """
            printf '#include <stdio.h>\\nint main(void) { return 0; }\\n' >a.c; gcc -pipe a.c; ./a.out
            printf '%%%%\\n' | flex
            printf '%%%%\\na: ;\\n' >a.y; bison a.y
            echo 1 | bc >sum
            perl -e 'use strict'
            make --version >version
            """;

    private HostTools() {}

    /** @throws BadInput if a tool does not work */
    static Sandbox checkAndAddTo(Sandbox sandbox, Path scratch) {
        Sandbox withTools = visibleIn(sandbox);
        Directories.withTemporary(scratch, directory -> {
            Subprocess.Result result = new Subprocess(
                            withTools.withWritable(directory).wrap(List.of("sh", "-ec", TRIAL)))
                    .inDirectory(directory)
                    .run(directory, Duration.ofMinutes(5));
            if (!result.succeeded()) {
                throw new BadInput("building a kernel needs gcc with libc6-dev, make, flex, bison, bc and perl, and one"
                        + " of them fails on this machine: " + result.errorLine());
            }
        });
        return withTools;
    }

    /** Returns a sandbox that can also run the tools installed outside the system's directories. */
    public static Sandbox visibleIn(Sandbox sandbox) {
        Sandbox withTools = sandbox;
        for (String name : HostPackages.KBUILD) {
            Path program = Subprocess.findOnPath(name);
            if (program != null) {
                withTools = withTools.withProgram(program);
            }
        }
        return withTools;
    }
}
