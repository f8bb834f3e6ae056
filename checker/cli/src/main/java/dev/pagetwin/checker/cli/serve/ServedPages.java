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

/** Renders the HTML that {@link StepServer} sends: the main page, and the fragment that offers the next steps. */
final class ServedPages {
    /** An entry in the menu of memory pages. */
    private record PageChoice(String name, boolean chosen) {}

    /** A link for a run that passes so far, but fails in the steps with which the checker would end it. */
    private record FailingCleanup(int step, String address) {}

    private ServedPages() {}

    /** @param error why the run lacks some steps of its address; empty if it has all */
    static String mainPage(ChosenRun run, String error) {
        String controls = Templates.page(ServedPages.class, "controls", Map.<String, Object>of("error", error), "");
        return report(run).withControls(controls).html();
    }

    private static CexPage report(ChosenRun run) {
        Design design = run.servedModel().design();
        if (run.hasFailed()) {
            Counterexample cex = run.counterexample();
            String replay = ReplayCommands.forCexFile(cex, design, cex.id() + Counterexamples.EXTENSION);
            return CexPage.ofFailure(cex, run.recording(), design, replay);
        }
        String title = run.ops().isEmpty()
                ? "An empty machine for " + run.servedModel().designName()
                : "No failure in " + Phrases.count(run.ops().size(), "step") + " of "
                        + run.servedModel().designName();
        return CexPage.ofPassing(title, "by-hand", run.counterexampleSteps(), run.recording(), design);
    }

    /** What can follow the run. */
    static String nextStepsFragment(ChosenRun run, SelectedPage selectedPage, StepQuery query) {
        Map<String, Object> model = new HashMap<>();
        model.put("failed", run.hasFailed());
        model.put("page", selectedPage.name());
        model.put(
                "pages",
                SelectedPage.allPages(run.machine()).stream()
                        .map(page -> new PageChoice(page.name(), page.name().equals(selectedPage.name())))
                        .toList());
        model.put("unfinished", String.join(", ", Finishing.unfinished(run.machine())));
        if (!run.hasFailed()) {
            model.put("next", NextSteps.buildMenu(run, selectedPage));
            ChosenRun ended = run.withCleanup();
            model.put(
                    "failingCleanup",
                    ended.hasFailed()
                            ? List.of(new FailingCleanup(ended.ops().size(), query.urlOf(ended)))
                            : List.of());
        }
        return Templates.page(ServedPages.class, "next", model, "");
    }
}
