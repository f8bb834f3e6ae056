package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.design.ContpteDesign;
import dev.pagetwin.checker.model.explore.ContpteTieModel;
import dev.pagetwin.checker.model.explore.StorageTieModel;
import dev.pagetwin.checker.model.explore.SwapTieModel;
import dev.pagetwin.checker.model.explore.TieModel;
import dev.pagetwin.checker.model.explore.core.CoreExplorer;
import dev.pagetwin.checker.model.explore.core.CoreSizes;
import dev.pagetwin.checker.model.explore.core.CoreStep;
import dev.pagetwin.checker.model.explore.core.SizedCore;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.explore.engine.Search;
import dev.pagetwin.checker.model.explore.engine.SearchResult;
import dev.pagetwin.checker.model.report.CoreReport;
import dev.pagetwin.checker.model.verdict.SearchEvidence.CoreSearch;
import dev.pagetwin.spec.preset.Presets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * The self-test's last stage: searches each core exhaustively, and then its tie to the full model ({@link TieModel}).
 */
public final class CoreCheck {
    /** Together these use every kind of step of the swap core. */
    public static final List<String> SWAP_PRESETS =
            List.of("swap+zap", "swap+mremap+swapoff", "swap+mprotect+swapoff", "swap+fork+zap");

    // The other two cores are each tied in one tiny preset, which uses only some of the core's kinds of step.
    private static final String CONTPTE_PRESET = "contpte+zap";
    private static final String STORAGE_PRESET = "tiny-storage-alloc";

    private CoreCheck() {}

    private static List<TieModel> tieModels() {
        List<TieModel> ties = new ArrayList<>();
        for (String preset : SWAP_PRESETS) {
            ties.add(new SwapTieModel(Presets.get(preset)));
        }
        ties.add(new ContpteTieModel(Presets.get(CONTPTE_PRESET), ContpteDesign.MERGED));
        ties.add(new StorageTieModel(Presets.get(STORAGE_PRESET)));
        return ties;
    }

    static CoreReport run(int threads, RunContext context) {
        List<SizedCore> cores = CoreSizes.all();
        List<TieModel> ties = tieModels();
        int totalSearches = cores.size() + ties.size();
        List<CoreSearch> searches = new ArrayList<>();
        long states = 0;
        for (SizedCore core : cores) {
            context.progress().at("checking every state of " + core.core(), searches.size(), totalSearches);
            CoreExplorer.Outcome outcome = CoreExplorer.explore(core, context.stop());
            searches.add(describeSearch(core, outcome));
            if (!outcome.exhausted()) {
                // The search has failed, or was interrupted before it had visited every state.
                return new CoreReport(/* summary= */ "", searches);
            }
            states += outcome.states();
        }
        Options options = Options.defaults().withWorkers(threads).withStop(context.stop());
        long transitions = 0;
        for (TieModel model : ties) {
            context.progress().at("checking every step of " + model.name(), searches.size(), totalSearches);
            SearchResult result = new Search(model, options).run();
            searches.add(describeSearch(model, result));
            if (result.status() != SearchResult.Status.EXHAUSTED) {
                return new CoreReport(/* summary= */ "", searches);
            }
            transitions += result.transitions();
        }
        return new CoreReport(
                "swap, contpte and tag storage keep their invariants in all " + Phrases.count(states, "state")
                        + ", and their steps explain all " + Phrases.count(transitions, "transition") + " of "
                        + Phrases.count(ties.size(), "preset"),
                searches);
    }

    public static CoreSearch describeSearch(SizedCore core, CoreExplorer.Outcome outcome) {
        String brokenInvariant = outcome.broken();
        if (brokenInvariant != null) {
            return failedSearch(
                    core.name(),
                    "breaks " + brokenInvariant,
                    outcome.trace().stream().map(CoreStep::toString).toList());
        }
        String message = outcome.exhausted()
                ? Phrases.count(outcome.states(), "state")
                : core.name() + " was not exhausted: interrupted";
        return new CoreSearch(core.name(), message, /* trace= */ List.of(), outcome.exhausted());
    }

    public static CoreSearch describeSearch(TieModel model, SearchResult result) {
        SearchResult.Violation violation = result.violation();
        if (violation == null) {
            String reason = result.reason();
            String message = reason == null
                    ? Phrases.count(result.distinctStates(), "state")
                    : model.name() + " was not exhausted: " + reason;
            return new CoreSearch(model.name(), message, /* trace= */ List.of(), /* exhausted= */ reason == null);
        }
        return failedSearch(
                model.name(),
                violation.property(),
                model.steps(violation.trace()).stream().map(OpText::of).toList());
    }

    private static CoreSearch failedSearch(String name, String problem, List<String> steps) {
        List<String> trace = new ArrayList<>();
        for (String step : steps) {
            trace.add(String.format(Locale.ROOT, "%3d  %s", trace.size() + 1, step));
        }
        return new CoreSearch(name, name + " " + problem + " at step " + steps.size(), trace, /* exhausted= */ false);
    }
}
