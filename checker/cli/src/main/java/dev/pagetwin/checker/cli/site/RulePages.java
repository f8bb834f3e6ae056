package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.cli.site.SitePages.Link;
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
 * Generates the web pages of the {@link SpecSite} that quote the specification's code. Each operation in
 * {@link Ops#KINDS} gets a page with its code, which the site calls its <em>rule</em>. Calls of the specification's
 * static methods are links, so the source files that they lead to get pages too.
 *
 * <p>Each {@code add} method adds pages to the site. Some also return a view: a record that the HTML templates read.
 */
final class RulePages {
    private final SitePages pages;

    /** Holds the site's state diagrams. An arrow in a diagram is a change of state, which some operations cause. */
    private final RecordedArrows recorded;

    /** The operations whose pages have been added. */
    private final Map<OpKind, RuleView> rules = new HashMap<>();

    /** The classes whose source pages have been added. */
    private final Set<String> sourceFiles = new HashSet<>();

    /**
     * The code of one operation.
     *
     * @param function the Linux function that the operation models; empty for an access by hardware
     * @param file the name of the operation's source file, without {@code .java}
     * @param spans the code, cut into pieces for syntax highlighting and links
     */
    record RuleView(String name, String function, String comment, String file, List<CodeHighlighter.Span> spans) {
        Link link() {
            return new Link(name, "rules/" + name + ".html");
        }
    }

    /** A chapter of the specification: the package with the operations on one subject, such as swap. */
    record ChapterView(String name, List<RuleView> rules) {}

    RulePages(SitePages pages, RecordedArrows recorded) {
        this.pages = pages;
        this.recorded = recorded;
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

    /** Adds the page of an operation, unless the page exists already. Returns the operation's view in either case. */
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
                CodeHighlighter.highlight(source.file(), source.code()));
        // There is one recorded run (a trace) for each pair of an arrow and an operation that causes it.
        List<Arrow> arrows = recorded.traces().all().stream()
                .filter(trace -> trace.operation() == operation)
                .map(ArrowTrace::arrow)
                .toList();
        pages.addFromTemplate(
                rule.link().address(),
                /* template= */ "rule",
                /* title= */ operation.name(),
                Map.of("rule", rule, "arrows", arrows));
        pages.addToSearch(rule.link(), rule.function(), rule.comment());
        return rule;
    }

    /**
     * Adds the page of a source file, unless the page exists already. Then does the same for every file to which its
     * code links.
     *
     * @param file the file's name without {@code .java}. An empty name, which a span without a link has, is ignored
     */
    void addSource(String file) {
        if (file.isEmpty() || sourceFiles.contains(file)) {
            return;
        }
        sourceFiles.add(file);
        List<CodeHighlighter.Span> spans = CodeHighlighter.highlight(file, RuleSource.fileText(file));
        Link link = new Link(file + ".java", "source/" + file + ".html");
        pages.addFromTemplate(link.address(), /* template= */ "source", link.text(), Map.of("spans", spans));
        pages.addSourceToSearch(link, RuleSource.kernelNamesIn(file));
        spans.forEach(span -> addSource(span.file()));
    }
}
