package dev.pagetwin.checker.linux.kbuild;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.Sandbox;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.setup.HostPackages;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** The programs of the host that kbuild runs. pagetwin does not fetch these. */
final class HostTools {
    /** gcc also needs the C library's headers, and flex and bison need m4. */
    private static final String TRIAL = """
            printf '#include <stdio.h>\\nint main(void) { return 0; }\\n' >a.c; gcc -pipe a.c; ./a.out
            printf '%%%%\\n' | flex
            printf '%%%%\\na: ;\\n' >a.y; bison a.y
            echo 1 | bc >sum
            perl -e 'use strict'
            make --version >version
            """;

    private HostTools() {}

    /** A sandbox in which they have passed a trial. Throws {@link BadInput} if one does not work. */
    static Sandbox addTo(Sandbox sandbox, Path scratch) {
        Sandbox all = visibleIn(sandbox);
        Directories.beside(scratch, directory -> {
            Subprocess.Result result = new Subprocess(all.writing(directory).wrap(List.of("sh", "-ec", TRIAL)))
                    .in(directory)
                    .run(directory, Duration.ofMinutes(5));
            if (!result.succeeded()) {
                throw new BadInput("building a kernel needs gcc with libc6-dev, make, flex, bison, bc and perl, and one"
                        + " of them fails on this machine: " + result.errorLine());
            }
        });
        return all;
    }

    static Sandbox visibleIn(Sandbox sandbox) {
        Sandbox all = sandbox;
        for (String name : HostPackages.KBUILD) {
            Path program = Subprocess.onPath(name);
            all = program == null ? all : all.running(program);
        }
        return all;
    }
}
