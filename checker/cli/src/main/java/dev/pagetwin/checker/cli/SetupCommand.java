package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.host.Directories;
import dev.pagetwin.checker.host.SetupException;
import dev.pagetwin.checker.kernel.build.BuildCache;
import dev.pagetwin.checker.kernel.fetch.KernelConfig;
import dev.pagetwin.checker.kernel.fetch.Setup;
import dev.pagetwin.checker.options.Command;
import dev.pagetwin.checker.options.KernelChoice;
import dev.pagetwin.checker.options.MirrorChoice;
import dev.pagetwin.checker.options.ProgressReporter;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.ExitCode;
import dev.pagetwin.checker.target.Output;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code pagetwin setup}. */
@CommandLine.Command(
        name = "setup",
        header = "Download QEMU and stock arm64 kernels.",
        description = "Unpacks Debian's signed packages into a cache directory, with a cross compiler if the "
                + "host has none. Needs apt but not root. check --kernel does this by itself.",
        footer = {"", "Examples:", "  pagetwin setup", "  pagetwin setup --kernel 6.12 --cache /var/tmp/kernels"})
final class SetupCommand extends Command {
    @Mixin
    private KernelChoice choice = new KernelChoice();

    @Option(
            names = "--kernel",
            paramLabel = "VERSION",
            description = "Such as 6.1, 6.12, 6.12.43, 6.12-16k or newest; may be given several times. "
                    + "Default: 6.1, 6.12 and newest.")
    private List<String> kernels = new ArrayList<>();

    @Option(
            names = "--qemu",
            paramLabel = "PROGRAM",
            description = "Take this qemu-system-aarch64, version 10 or newer, instead of Debian's.")
    private @Nullable Path qemu;

    @Mixin
    private MirrorChoice mirror = new MirrorChoice();

    @Option(
            names = "--kconfig",
            paramLabel = "FILE",
            arity = "0..1",
            description =
                    "Download nothing. Print the Kconfig fragment that your own kernel needs, or the options missing from FILE.")
    private @Nullable String kconfig;

    @Option(names = "--clean", description = "Download nothing. Delete all that pagetwin list builds shows.")
    private boolean clean;

    @Override
    public Integer call() {
        if (clean) {
            reject("with --clean", "--kconfig", "--kernel", "--qemu", "--mirror", "--allow-expired");
            BuildCache builds = new BuildCache(choice.cache().root());
            say("freed " + Directories.megabytes(builds.clean()) + " in "
                    + choice.cache().root());
            return ExitCode.PASS;
        }
        String config = kconfig;
        if (config != null) {
            reject("with --kconfig", "--cache", "--kernel", "--qemu", "--mirror", "--allow-expired");
            return kconfig(config);
        }
        List<String> wanted = kernels.isEmpty() ? List.of("6.1", "6.12", "newest") : kernels;
        try (ProgressReporter meter = meter("setup")) {
            new Setup(choice.cache(), mirror.mirror(), this::say, doing -> meter.at(doing, 0, 0), stop())
                    .run(wanted, qemu);
        } catch (SetupException e) {
            throw new BadInput("setup: " + e.getMessage());
        }
        return ExitCode.PASS;
    }

    private void say(String line) {
        out().println(line);
        out().flush();
    }

    private int kconfig(String file) {
        if (file.isEmpty()) {
            out().print(KernelConfig.enough());
            return ExitCode.PASS;
        }
        List<String> missing = KernelConfig.missing(text(Path.of(file)));
        print(missing.isEmpty() ? List.of(file + ": has all that is needed") : missing);
        return missing.stream().anyMatch(KernelConfig::prevents) ? ExitCode.BAD_INPUT : ExitCode.PASS;
    }

    private static String text(Path file) {
        try {
            String text = Files.readString(file);
            if (text.lines().noneMatch(line -> line.startsWith("CONFIG_"))) {
                throw new BadInput(file + ": found no line with CONFIG_, expected a kernel's .config");
            }
            return text;
        } catch (IOException e) {
            throw new BadInput(file + ": cannot be read, " + Output.reason(e));
        }
    }
}
