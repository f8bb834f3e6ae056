package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.ProgressReporter;
import dev.pagetwin.checker.cli.site.LinuxFindings;
import dev.pagetwin.checker.cli.site.SpecMarkdown;
import dev.pagetwin.checker.cli.site.SpecSite;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.report.diagram.ArrowTraces;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Writes the {@link SpecSite}. {@code --update} and {@code --search} are for maintainers, and regenerate files in the
 * repository.
 */
@CommandLine.Command(
        name = "spec",
        header = "Write the specification as HTML, with state diagrams.",
        description = "Each arrow of a diagram links to its operations, kernel functions and examples. Each "
                + "invariant links to a counterexample. The pages need no server or network.",
        footer = {"", "Example:", "  pagetwin spec site"})
final class SpecCommand extends Command {
    private static final String ARROWS =
            "checker/model/src/main/resources/dev/pagetwin/checker/model/report/diagram/" + ArrowTraces.FILE;

    @Parameters(paramLabel = "DIR", arity = "0..1", description = "The directory for the pages.")
    private @Nullable Path directory;

    @Option(names = "--update", description = "In a checkout, rewrite the manual's diagram of tags.")
    private boolean update;

    @Option(
            names = "--search",
            description = "Like --update, but first search the model for the diagrams' arrows. Takes a minute or more.")
    private boolean search;

    /**
     * @throws BadInput if the arguments are wrong, the directory is not writable or holds another web site, or
     *     {@code --update} or {@code --search} runs outside a checkout of the repository
     */
    @Override
    public Integer call() {
        Path site = directory;
        if (site != null) {
            rejectOptions(/* mode= */ "with a directory", "--update", "--search");
            writeSite(site);
        } else if (update || search) {
            updateCheckout(Path.of(System.getProperty("pagetwin.root", "")));
        } else {
            throw new BadInput("spec: needs a directory for the pages, as in: pagetwin spec site");
        }
        return ExitCode.PASS;
    }

    private void writeSite(Path site) {
        Output.checkWritable(site);
        Path index = site.resolve(SpecSite.INDEX);
        Output.checkFree(index);
        try (ProgressReporter progress = progressReporter("spec")) {
            Map<Path, String> files = new TreeMap<>();
            SpecSite.files(progress).forEach((name, text) -> files.put(site.resolve(name), text));
            files.keySet().forEach(file -> Output.checkWritableFile("spec", file));
            Output.writeOwn(files);
        }
        reportWritten(index);
    }

    private void updateCheckout(Path checkout) {
        Path arrows = checkout.resolve(ARROWS);
        if (!Files.exists(arrows) || !Files.exists(checkout.resolve("pom.xml"))) {
            throw new BadInput("spec: there are no sources to update; run checker/pagetwin of a checkout");
        }
        ArrowTraces traces = search ? searchArrows(arrows) : ArrowTraces.readRecorded();
        Path page = checkout.resolve(SpecMarkdown.PAGE);
        // The diagram shows data from real kernels, which comes with "pagetwin linux". A build may lack that.
        if (LinuxFindings.supplied().isEmpty()) {
            out().println(page + ": left as it is, since its diagram names what Linux was seen to do, "
                    + "and this build lacks the second program");
            return;
        }
        Output.write(page, SpecMarkdown.updated(read(page), traces));
        reportWritten(page);
    }

    private ArrowTraces searchArrows(Path file) {
        ArrowTraces traces;
        try (ProgressReporter progress = progressReporter("spec")) {
            traces = ArrowTraces.search(ArrowTraces.STATES_PER_PRESET, progress);
        }
        Output.write(file, traces.text());
        reportWritten(file);
        return traces;
    }

    private static String read(Path page) {
        return new String(Directories.readBytes(page), StandardCharsets.UTF_8);
    }

    private void reportWritten(Path file) {
        if (!root().quiet()) {
            out().println("written to " + file);
        }
    }
}
