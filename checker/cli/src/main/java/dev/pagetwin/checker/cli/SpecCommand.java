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
 * {@code pagetwin spec DIR}: writes the specification as a static web site ({@link SpecSite}). The site has state
 * diagrams. Each <em>arrow</em> in them is a change of state, and comes with <em>traces</em>: the shortest sequences of
 * steps that cause this change.
 *
 * <p>Two options are for maintainers, and regenerate files in the repository instead. {@code --update} redraws the
 * state diagram in the manual. {@code --search} does so too, but first recomputes the arrows and their traces.
 */
@CommandLine.Command(
        name = "spec",
        header = "Write the specification as HTML, with state diagrams.",
        description = "Each arrow opens its rules, kernel functions and shortest traces, and each invariant a "
                + "counterexample. The pages need no server or network.",
        footer = {"", "Example:", "  pagetwin spec site"})
final class SpecCommand extends Command {
    /** The file that holds the arrows and their traces, relative to the root of the repository. */
    private static final String ARROWS =
            "checker/model/src/main/resources/dev/pagetwin/checker/model/report/diagram/" + ArrowTraces.FILE;

    @Parameters(paramLabel = "DIR", arity = "0..1", description = "The directory for the pages.")
    private @Nullable Path directory;

    @Option(names = "--update", description = "In a checkout, rewrite the manual's diagram of tags.")
    private boolean update;

    @Option(
            names = "--search",
            description = "Like --update, but first search for the arrows again. Takes a minute or more.")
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

    /** Regenerates the diagram in the manual. With {@code --search}, first regenerates the file {@link #ARROWS}. */
    private void updateCheckout(Path checkout) {
        Path arrows = checkout.resolve(ARROWS);
        if (!Files.exists(arrows) || !Files.exists(checkout.resolve("pom.xml"))) {
            throw new BadInput("spec: there are no sources to update; run checker/pagetwin of a checkout");
        }
        ArrowTraces traces = search ? searchArrows(arrows) : ArrowTraces.readRecorded();
        Path page = checkout.resolve(SpecMarkdown.PAGE);
        // The diagram also shows what real kernels were seen to do. That data comes with "pagetwin linux" (the "second
        // program"), which a build may lack.
        if (LinuxFindings.supplied().isEmpty()) {
            out().println(page + ": left as it is, since its diagram names what Linux was seen to do, "
                    + "and this build lacks the second program");
            return;
        }
        Output.write(page, SpecMarkdown.updated(read(page), traces));
        reportWritten(page);
    }

    /** Recomputes the arrows and their traces by searching the model's states, and writes them to the file. */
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
