package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.SetupException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;

/** Lists the programs that the user must install, because the host lacks them and {@link Setup} cannot fetch them. */
record MissingPrograms(KernelCache cache, QemuAndCompilers tools) {
    List<String> forKernelBuilds() {
        List<String> missing = forGuests(/* needsCrossCompiler= */ true);
        missing.addAll(HostPackages.missing(List.of("patch")));
        missing.addAll(HostPackages.missing(HostPackages.KBUILD));
        return missing;
    }

    /** With apt, pagetwin fetches QEMU, bubblewrap and the cross compiler, but never the host's C compiler. */
    List<String> forGuests(boolean needsCrossCompiler) {
        List<String> missing = new ArrayList<>();
        if (!Apt.isAvailable()) {
            if (!tools.isSandboxChosen() && !Files.exists(cache.bubblewrapDirectory())) {
                missing.addAll(HostPackages.missing(List.of(Bubblewrap.PROGRAM)));
            }
            if (!Files.exists(cache.qemuDirectory()) && !Qemu.isInstalled(cache.scratch())) {
                missing.add(Qemu.PROGRAM);
            }
            if (needsCrossCompiler
                    && !Files.exists(cache.compilerDirectory())
                    && Compiler.onPath().isEmpty()) {
                missing.add(Compiler.PROGRAM);
            }
        }
        // The host's C compiler is needed only if the cache has no binary of the plugin.
        if (GuestProgram.plugin(cache).anyCachedBuild().isEmpty()) {
            missing.addAll(HostPackages.missing(List.of("cc")));
        }
        return missing;
    }

    static void requireNone(List<String> missing) {
        if (!missing.isEmpty()) {
            throw new SetupException(HostPackages.advice(missing));
        }
    }
}
