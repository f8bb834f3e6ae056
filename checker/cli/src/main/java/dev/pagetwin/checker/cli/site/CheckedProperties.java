package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.html.CexPage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The part of the {@link SpecSite} that lists the properties which pagetwin checks. Each property links to a
 * counterexample, a run that violates it, except for some rules for real kernels. These runs come from <em>seeded
 * bugs</em>, which are mistakes planted on purpose. A counterexample has the same id as its bug.
 *
 * @param modelPropertiesByKind the properties that are checked on the model
 * @param kernelRules the further properties that are checked on real kernels
 */
record CheckedProperties(
        Map<String, List<BrokenProperty>> modelPropertiesByKind, List<LinuxFindings.Rule> kernelRules) {
    static CheckedProperties collect() {
        Map<String, List<BrokenProperty>> propertiesByKind = BrokenProperty.byKind();
        List<LinuxFindings.Rule> kernelRules = new ArrayList<>();
        // The kernel rules come from the module of "pagetwin linux". A build without that module supplies none.
        LinuxFindings.supplied().forEach(findings -> kernelRules.addAll(findings.rules()));
        for (List<BrokenProperty> properties : propertiesByKind.values()) {
            for (BrokenProperty property : properties) {
                // Do not list a property twice.
                kernelRules.removeIf(rule -> rule.name().equals(property.name()));
            }
        }
        return new CheckedProperties(propertiesByKind, kernelRules);
    }

    /** Adds a page for each counterexample to which a property links. */
    void addCounterexamplePages(SitePages pages) {
        Set<String> linkedBugs = linkedBugIds();
        for (Counterexample cex : BrokenProperty.counterexamplesOfSeededBugs().values()) {
            SeededBug bug = SeededBugs.named(cex.id());
            if (bug != null && linkedBugs.contains(cex.id())) {
                addCounterexample(pages, cex, bug);
            }
        }
    }

    private Set<String> linkedBugIds() {
        Set<String> ids = new HashSet<>();
        for (List<BrokenProperty> properties : modelPropertiesByKind.values()) {
            properties.forEach(property -> ids.add(property.cex().id()));
        }
        // modelBug() is the id of a seeded bug that breaks the same rule in the model, or empty if there is none.
        kernelRules.forEach(rule -> ids.add(rule.modelBug()));
        return ids;
    }

    /** Adds the page that shows how a seeded bug violates a property. */
    private static void addCounterexample(SitePages pages, Counterexample cex, SeededBug bug) {
        RecordedRun run = RecordedRun.of(cex, bug.design());
        String replayCommand = "pagetwin replay " + cex.id();
        Counterexample replayed = cex.withThrowSiteOf(run.divergence());
        String html =
                CexPage.ofFailure(replayed, run, bug.design(), replayCommand).html();
        pages.addHtml("counterexamples/" + cex.id() + ".html", html);
    }
}
