package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.ProgressReporter;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.guest.setup.KernelConfig;
import dev.pagetwin.checker.linux.guest.setup.Setup;
import dev.pagetwin.checker.linux.series.kbuild.BuildCache;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@CommandLine.Command(
        name = "setup",
        header = "Download QEMU and stock arm64 kernels.",
        description = "Unpacks Debian's signed packages into a cache directory, with a cross compiler and "
                + "bubblewrap if the host has none that works. Needs apt but not root. check does this by itself.",
        footer = {
            "",
            "Examples:",
            "  pagetwin linux setup",
            "  pagetwin linux setup --tree linux",
            "  pagetwin linux setup --kernel 6.12 --cache /var/tmp/kernels"
        })
final class SetupCommand extends Command {
    private static final List<String> DEFAULT_KERNELS = List.of("6.1", "6.12", "newest");
    private static final String DEFAULT_TREE_VERSION = "6.12";

    private static final String KCONFIG_WITHOUT_FILE = "";

    private static final String[] FETCH_OPTIONS = {
        "--kernel", "--qemu", "--fetch-tools", "--tree", "--no-sandbox", "--mirror", "--allow-expired"
    };

    @Mixin
    private KernelCacheOptions cacheOptions = new KernelCacheOptions();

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

    @Option(
            names = "--fetch-tools",
            description = "Fetch QEMU, the cross compiler and bubblewrap even if PATH has them.")
    private boolean fetchTools;

    @Option(
            names = "--tree",
            paramLabel = "DIR",
            description =
                    "Instead of a kernel, unpack Debian's source tree of one --kernel (default: 6.12) as a new DIR.")
    private @Nullable Path tree;

    @Mixin
    private SetupOptions setupOptions = new SetupOptions();

    @Option(
            names = "--kconfig",
            paramLabel = "FILE",
            arity = "0..1",
            description =
                    "Download nothing. Print the Kconfig fragment that your own kernel needs, or the options missing from FILE.")
    private @Nullable String kconfig;

    @Option(names = "--clean", description = "Download nothing. Delete all that pagetwin linux list builds shows.")
    private boolean clean;

    /**
     * @throws BadInput if the options conflict, {@code --tree} exists, {@code --kconfig} is not a kernel config, or
     *     setup fails
     */
    @Override
    public Integer call() {
        if (clean) {
            return deleteBuilds();
        }
        String configFile = kconfig;
        if (configFile != null) {
            rejectOptions("with --kconfig", "--cache");
            rejectOptions("with --kconfig", FETCH_OPTIONS);
            return configFile.equals(KCONFIG_WITHOUT_FILE) ? printNeededOptions() : printMissingOptions(configFile);
        }
        return download();
    }

    private int deleteBuilds() {
        rejectOptions("with --clean", "--kconfig");
        rejectOptions("with --clean", FETCH_OPTIONS);
        BuildCache builds = new BuildCache(cacheOptions.cache().root());
        printLine("freed " + Directories.megabytes(builds.clean()) + " in "
                + cacheOptions.cache().root());
        return ExitCode.PASS;
    }

    private int download() {
        Path treeDirectory = tree;
        if (treeDirectory != null && kernels.size() > 1) {
            throw new BadInput("--tree: takes one --kernel, not " + kernels.size());
        }
        if (treeDirectory != null && Files.exists(treeDirectory, LinkOption.NOFOLLOW_LINKS)) {
            throw new BadInput("--tree " + treeDirectory + ": exists, expected the name of a new directory");
        }
        List<String> wanted = kernels.isEmpty() ? DEFAULT_KERNELS : kernels;
        try (ProgressReporter progress = progressReporter("setup")) {
            Setup setup = setupOptions.setup(cacheOptions.cache(), this::printLine, progress, stop());
            if (fetchTools) {
                setup = setup.ignoringPath();
            }
            setup.fillCache(treeDirectory == null ? wanted : List.of(), qemu);
            if (treeDirectory != null) {
                String wantedVersion = kernels.isEmpty() ? DEFAULT_TREE_VERSION : kernels.get(0);
                // An empty list of directories unpacks the whole tree.
                String version = setup.sources(wantedVersion, treeDirectory, /* directories= */ List.of());
                printLine("tree: Debian's Linux " + version + " is in " + treeDirectory);
            }
        } catch (SetupException e) {
            throw new BadInput("setup: " + e.getMessage());
        }
        return ExitCode.PASS;
    }

    private void printLine(String line) {
        out().println(line);
        out().flush();
    }

    private int printNeededOptions() {
        out().print(KernelConfig.defaultFragment());
        return ExitCode.PASS;
    }

    private int printMissingOptions(String file) {
        List<KernelConfig.MissingOptions> missing = KernelConfig.missing(readConfig(Path.of(file)));
        List<String> lines =
                missing.stream().map(KernelConfig.MissingOptions::line).toList();
        print(missing.isEmpty() ? List.of(file + ": has all that is needed") : lines);
        return missing.stream().anyMatch(KernelConfig.MissingOptions::required) ? ExitCode.BAD_INPUT : ExitCode.PASS;
    }

    private static String readConfig(Path file) {
        try {
            String text = Files.readString(file);
            if (text.lines().noneMatch(line -> line.startsWith("CONFIG_"))) {
                throw new BadInput(file + ": is not a kernel's .config: no line has CONFIG_");
            }
            return text;
        } catch (IOException e) {
            throw new BadInput(file + ": cannot be read, " + Output.reason(e));
        }
    }
}
