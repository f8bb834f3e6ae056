package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.model.report.diagram.Arrow;
import dev.pagetwin.checker.model.report.diagram.ArrowTrace;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Generates the pages of the {@link SpecSite} that quote the specification's code: a page for each operation, whose
 * code is called its <em>rule</em>, and a page for each source file to which that code links.
 *
 * <p>Each {@code add} method adds pages to the site. Some also return a view: a record that the HTML templates read.
 */
final class RulePages {
    private final SitePages pages;

    /** Knows which changes of state (arrows in a diagram) each operation causes. */
    private final Flowcharts charts;

    /** The operations whose pages have been added. */
    private final Map<OpKind, RuleView> rules = new HashMap<>();

    /** The classes whose source pages have been added. */
    private final Set<String> sourceFiles = new HashSet<>();

    /**
     * The code of one operation.
     *
     * @param function the Linux function that the operation models
     * @param file the name of the operation's source file, without {@code .java}
     * @param spans the code, cut into pieces for syntax highlighting and links
     */
    record RuleView(String name, String function, String comment, String file, List<RuleSource.Span> spans) {}

    /** A chapter, which is a package of operations on one subject. */
    record ChapterView(String name, List<RuleView> rules) {}

    RulePages(SitePages pages, Flowcharts charts) {
        this.pages = pages;
        this.charts = charts;
    }

    /** Adds the rule pages of all operations in a chapter. */
    ChapterView addChapter(String name) {
        return new ChapterView(
                name,
                Ops.KINDS.stream()
                        .filter(kind -> kind.chapter().equals(name))
                        .sorted(Comparator.comparing(OpKind::name))
                        .map(this::addRuleOnce)
                        .toList());
    }

    RuleView addRuleOnce(OpKind operation) {
        return rules.computeIfAbsent(operation, this::addRule);
    }

    /** Adds the page of an operation, with its code and the arrows that it causes. */
    private RuleView addRule(OpKind operation) {
        RuleSource source = RuleSource.of(operation);
        addSource(source.file());
        RuleView rule = new RuleView(
                operation.name(),
                operation.kernelFunction(),
                source.comment(),
                source.file(),
                RuleSource.highlight(source.file(), source.code()));
        List<Arrow> arrows = charts.traces().all().stream()
                .filter(trace -> trace.operation() == operation)
                .map(ArrowTrace::arrow)
                .toList();
        pages.addFromTemplate(
                "rules/" + operation + ".html", "rule", operation.name(), Map.of("rule", rule, "arrows", arrows));
        return rule;
    }

    /** Adds the page of a source file, unless it exists. Then does the same for every file to which its code links. */
    void addSource(String file) {
        // A span of code without a link has an empty file name.
        if (file.isEmpty() || !sourceFiles.add(file)) {
            return;
        }
        List<RuleSource.Span> spans = RuleSource.highlight(file, RuleSource.fileText(file));
        pages.addFromTemplate("source/" + file + ".html", "source", file + ".java", Map.of("spans", spans));
        spans.forEach(span -> addSource(span.file()));
    }
}
