package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.report.Templates;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.report.ReplayCommands;
import dev.pagetwin.checker.model.report.html.CexPage;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.op.catalog.Finishing;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Renders the HTML of {@code show --serve}, with which the user runs the model step by step in a browser. There are two
 * pieces: the main web page, which shows the run so far, and a fragment of that web page, which offers the next steps.
 */
final class ServedPages {
    /** An entry in the menu from which the user selects a page of memory, such as "A v0". */
    private record PageChoice(String name, boolean chosen) {}

    /**
     * A warning that the run passes so far, but fails if a cleanup is appended. The cleanup is the steps that read
     * every page of memory back and then free it.
     *
     * @param step the number of the step that fails
     * @param address the URL of the run with the cleanup
     */
    private record FailingCleanup(int step, String address) {}

    private ServedPages() {}

    /**
     * The main web page: the report of the run, with the controls that extend the run.
     *
     * @param error what is wrong with the request's URL, such as an invalid step; empty if the URL is valid
     */
    static String mainPage(ChosenRun run, String error) {
        String controls =
                Templates.page(ServedPages.class, "controls", Map.<String, Object>of("error", error), /* script= */ "");
        return report(run).withControls(controls).html();
    }

    /** The report that shows the state after each step. Its class, {@link CexPage}, also renders runs that pass. */
    private static CexPage report(ChosenRun run) {
        Design design = run.servedModel().design();
        if (run.hasFailed()) {
            Counterexample cex = run.counterexample();
            String replayCommand = ReplayCommands.forCexFile(cex, design, cex.id() + Counterexamples.EXTENSION);
            return CexPage.ofFailure(cex, run.recording(), design, replayCommand);
        }
        String title = run.ops().isEmpty()
                ? "An empty machine for " + run.servedModel().designName()
                : "No failure in " + Phrases.count(run.ops().size(), "step") + " of "
                        + run.servedModel().designName();
        // "by-hand" appears where other reports name the predefined machine (the preset) that they ran on.
        return CexPage.ofPassing(title, /* preset= */ "by-hand", run.counterexampleSteps(), run.recording(), design);
    }

    /** The fragment that offers the next steps, near the page of memory that the user has selected. */
    static String nextStepsFragment(ChosenRun run, SelectedPage selectedPage, StepQuery query) {
        Map<String, Object> templateData = new HashMap<>();
        templateData.put("failed", run.hasFailed());
        templateData.put("page", selectedPage.name());
        templateData.put(
                "pages",
                SelectedPage.allPages(run.machine()).stream()
                        .map(page -> new PageChoice(page.name(), page.name().equals(selectedPage.name())))
                        .toList());
        // The kernel's work in progress, such as a system call that has begun.
        templateData.put("unfinished", String.join(", ", Finishing.unfinished(run.machine())));
        if (!run.hasFailed()) {
            templateData.put("next", NextSteps.buildMenu(run, selectedPage));
            ChosenRun cleanedUp = run.withCleanup();
            // The template leaves out the warning if the list is empty.
            templateData.put(
                    "failingCleanup",
                    cleanedUp.hasFailed()
                            ? List.of(new FailingCleanup(cleanedUp.ops().size(), query.urlOf(cleanedUp)))
                            : List.of());
        }
        return Templates.page(ServedPages.class, "next", templateData, /* script= */ "");
    }
}
