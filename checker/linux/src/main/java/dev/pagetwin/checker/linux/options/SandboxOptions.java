package dev.pagetwin.checker.linux.options;

import dev.pagetwin.checker.kernel.fetch.Setup;
import picocli.CommandLine.Option;

/** Whether builds and guests are confined. */
public final class SandboxOptions {
    @Option(
            names = "--no-sandbox",
            description = "Run kbuild and QEMU without bubblewrap. A series can then run any command as you.")
    private boolean off;

    public Setup apply(Setup setup) {
        return off ? setup.withoutSandbox() : setup;
    }
}
