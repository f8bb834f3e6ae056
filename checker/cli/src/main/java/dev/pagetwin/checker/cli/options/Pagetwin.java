package dev.pagetwin.checker.cli.options;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.ExitCode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

@Command(
        name = "pagetwin",
        header = "Check that Linux keeps page data and memory tags (arm64 MTE, SPARC ADI).",
        mixinStandardHelpOptions = true,
        versionProvider = Pagetwin.Version.class,
        scope = ScopeType.INHERIT,
        synopsisSubcommandLabel = "COMMAND",
        abbreviateSynopsis = true,
        commandListHeading = "%nCommands:%n",
        sortOptions = false,
        synopsisHeading = "%nUsage: ",
        descriptionHeading = "%n",
        parameterListHeading = "%nArguments:%n",
        optionListHeading = "%nOptions:%n",
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {"0:PASS", "1:FAIL", "2:bad input or unwritable output", "3:INCONCLUSIVE", "70:internal error"})
public final class Pagetwin implements Callable<Integer> {
    @Option(names = "--stack-trace", scope = ScopeType.INHERIT, description = "Print a stack trace on error.")
    private boolean stackTrace;

    @Option(names = "--quiet", scope = ScopeType.INHERIT, description = "Print only the result.")
    private boolean quiet;

    @Option(
            names = "--progress",
            paramLabel = "STYLE",
            scope = ScopeType.INHERIT,
            defaultValue = "auto",
            converter = Converters.Style.class,
            description = "auto (default), plain, bar or none.")
    private ProgressReporter.Style progress = ProgressReporter.Style.AUTO;

    @Spec
    private @Nullable CommandSpec spec;

    private final Interrupt interrupt;

    private final List<String> outputErrors = new ArrayList<>();

    public Pagetwin(Interrupt interrupt) {
        this.interrupt = interrupt;
    }

    public Interrupt interrupt() {
        return interrupt;
    }

    /** Returns whether the write succeeded. An error goes to {@link #outputErrors()}. */
    public boolean tryWrite(Runnable writer) {
        try {
            writer.run();
            return true;
        } catch (BadInput e) {
            outputErrors.addAll(e.lines());
            return false;
        }
    }

    public void addWriteError(String message) {
        outputErrors.add(message);
    }

    public boolean hasWriteErrors() {
        return !outputErrors.isEmpty();
    }

    /** Mutable. Printed at exit, or after each round of --watch. */
    public List<String> outputErrors() {
        return outputErrors;
    }

    public boolean stackTrace() {
        return stackTrace;
    }

    public boolean quiet() {
        return quiet;
    }

    public ProgressReporter.Style progress() {
        return quiet ? ProgressReporter.Style.NONE : progress;
    }

    @Override
    public Integer call() {
        if (spec != null) {
            CommandLine line = spec.commandLine();
            line.usage(line.getErr());
        }
        return ExitCode.BAD_INPUT;
    }

    public static final class Version implements IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {name() + ", Java " + System.getProperty("java.version", "unknown")};
        }

        public static String name() {
            Package own = Pagetwin.class.getPackage();
            String version = own == null ? null : own.getImplementationVersion();
            return "pagetwin " + (version == null ? "(not packaged)" : version);
        }
    }
}
