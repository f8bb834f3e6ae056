package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.guest.setup.BuiltKernel;
import dev.pagetwin.checker.linux.guest.setup.KernelCache;
import dev.pagetwin.checker.linux.guest.setup.Mirror;
import dev.pagetwin.checker.linux.guest.setup.Setup;
import dev.pagetwin.checker.linux.guest.vm.Setting;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The options that select a kernel image. {@code --append} and {@code --set} also apply to a kernel from
 * {@code --tree}.
 */
final class KernelOptions {
    @Option(
            names = "--kernel",
            paramLabel = "IMAGE|VERSION",
            description =
                    "Test a kernel under QEMU: a stock version such as 6.12, 7.3-16k or newest, or your own Image, build tree "
                            + "or Debian package. Repeat it for a kernel of several packages, or in run to compare kernels.")
    private List<String> kernelArguments = new ArrayList<>();

    @Option(
            names = "--modules",
            paramLabel = "DIR",
            description = "Module directory or package of your --kernel, if it is not next to the image.")
    private @Nullable Path modules;

    @Option(names = "--append", paramLabel = "WORDS", description = "Further parameters for the kernel's command line.")
    private String append = "";

    @Option(
            names = "--set",
            paramLabel = "PATH=VALUE",
            description =
                    "Write a file below /sys, /proc/sys or /cgroup/programs, before swap devices are made. Repeatable.")
    private List<String> settingTexts = new ArrayList<>();

    @Mixin
    private SetupOptions setupOptions = new SetupOptions();

    /**
     * Messages go to stderr, so that stdout is the same in every run.
     *
     * @throws BadInput if no kernel is selected, a stock kernel is given {@code --modules}, or setup fails
     * @throws Unsupported if setup is interrupted
     */
    Setup.Prepared prepare(KernelCache cache, Command command, Progress progress) {
        if (!isKernelGiven()) {
            throw new BadInput("--kernel is required: an image or a version");
        }
        if (modules != null && isStock()) {
            throw new BadInput("--modules: has no effect without --kernel PATH");
        }
        List<Setting> parsed = settings();
        try {
            Setup.Prepared prepared = setup(cache, command, progress).prepare(kernelArguments, modules);
            return new Setup.Prepared(
                    prepared.image(), prepared.vm().withParameters(append).withSettings(parsed));
        } catch (SetupException e) {
            throw command.stop().shouldStop()
                    ? new Unsupported("INCONCLUSIVE: interrupted during setup")
                    : new BadInput(String.valueOf(e.getMessage()));
        }
    }

    Setup setup(KernelCache cache, Command command, Progress progress) {
        Consumer<String> printToStderr = line -> {
            command.err().println(line);
            command.err().flush();
        };
        return setupOptions.setup(cache, printToStderr, progress, command.stop());
    }

    Mirror mirror() {
        return setupOptions.mirror();
    }

    String kernelParameters() {
        return append;
    }

    List<Setting> settings() {
        return Setting.parse(settingTexts);
    }

    List<Path> paths() {
        return kernelArguments.stream()
                .filter(KernelOptions::isPath)
                .map(Path::of)
                .toList();
    }

    private static boolean isPath(String argument) {
        return BuiltKernel.isGivenAsPaths(List.of(argument));
    }

    /**
     * A copy for each {@code --kernel}, by its name. If all values are {@code .deb} packages, they count as one kernel.
     *
     * @throws BadInput if a kernel is named twice, or {@code --modules} could belong to several kernels
     */
    Map<String, KernelOptions> splitByKernel() {
        if (kernelArguments.size() < 2 || kernelArguments.stream().allMatch(name -> name.endsWith(".deb"))) {
            return Map.of(String.join(" ", kernelArguments), this);
        }
        if (modules != null) {
            throw new BadInput("--modules: takes one --kernel, not " + kernelArguments.size()
                    + "; a build tree has its own modules");
        }
        Map<String, KernelOptions> byName = new LinkedHashMap<>();
        for (String name : kernelArguments) {
            KernelOptions single = new KernelOptions();
            single.kernelArguments = List.of(name);
            single.append = append;
            single.settingTexts = settingTexts;
            single.setupOptions = setupOptions;
            if (byName.put(Output.oneLine(name), single) != null) {
                throw new BadInput("--kernel: " + name + " is given twice");
            }
        }
        return byName;
    }

    boolean isStock() {
        return isKernelGiven() && !BuiltKernel.isGivenAsPaths(kernelArguments);
    }

    /** For the shell command that replays a failure. */
    String asCommandLine() {
        String text = repeatedShellOption("--kernel", kernelArguments)
                + shellOption("--modules", modules)
                + shellOption("--append", append)
                + repeatedShellOption("--set", settingTexts);
        return text.strip();
    }

    private static String repeatedShellOption(String option, List<String> values) {
        return values.stream().map(value -> shellOption(option, value)).collect(Collectors.joining());
    }

    /** With a leading space, and quoted if need be. Empty if there is no value. */
    static String shellOption(String option, @Nullable Object value) {
        String text = value == null ? "" : Output.oneLine(value.toString());
        if (text.isEmpty()) {
            return "";
        }
        boolean needsNoQuotes = text.matches("[\\w./=+-]+");
        String quoted = needsNoQuotes ? text : "'" + text.replace("'", "'\\''") + "'";
        return " " + option + " " + quoted;
    }

    boolean isKernelGiven() {
        return !kernelArguments.isEmpty();
    }
}
