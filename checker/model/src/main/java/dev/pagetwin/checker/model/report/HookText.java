package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.code.TracedCall;
import dev.pagetwin.checker.model.code.TracedStep;
import dev.pagetwin.checker.model.twin.Divergence;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Lists what a user's design (the implementation under test) does in one step, for the text report and the HTML page.
 * A <em>hook</em> is a method of the design that the kernel calls. Below each hook come the <em>services</em> (methods
 * of the kernel) that it has called, and the fields of the design that it has changed:
 *
 * <pre>
 * swapRestore(slot=s0, pfn=p1)           MyTags.java:31
 *   env.setTagged(pfn=p1)                MyTags.java:33
 *   saved[0]: tags 7 0 -&gt; none
 * </pre>
 *
 * <p>A step can make thousands of calls, so many are left out: {@link HookFilter} drops the hooks that tell the reader
 * nothing, and {@link LoopAbridger} drops most rounds of a loop.
 */
public final class HookText {
    private static final int CHANGES_SHOWN = 8;

    private static final int QUERIES_SHOWN = 2;

    private static final String INDENT = "  ";

    private final ReportFocus focus;

    private final boolean isFailingStep;

    private final List<Row> rows = new ArrayList<>();

    /** A call, a changed field or a remark. {@code isGap} means that it stands for omitted rows. */
    public record Row(boolean nested, String text, String place, boolean byUser, boolean isGap) {
        private static Row ofHook(TracedCall hook) {
            return new Row(/* nested= */ false, hook.text(), hook.place(), hook.byUser(), /* isGap= */ false);
        }

        private static Row ofService(TracedCall service) {
            String text = (service.isOfOtherCpu() ? "" : "env.") + service.text();
            return new Row(/* nested= */ true, text, service.place(), service.byUser(), /* isGap= */ false);
        }

        private static Row ofText(boolean nested, String text) {
            return new Row(nested, text, /* place= */ "", /* byUser= */ false, /* isGap= */ false);
        }

        private static Row ofGap(boolean nested, String text) {
            return new Row(nested, text, /* place= */ "", /* byUser= */ false, /* isGap= */ true);
        }
    }

    private HookText(ReportFocus focus, boolean failing) {
        this.focus = focus;
        this.isFailingStep = failing;
    }

    /** {@code failure} is null if the run passes. The failing step is shown in more detail. */
    public static List<Row> rows(TracedStep step, ReportFocus focus, @Nullable Divergence failure, boolean failing) {
        HookText text = new HookText(focus, failing);
        text.addHooks(new HookFilter(failure, failing).worthShowing(step.hooks()));
        text.addQueries(step.queries());
        return text.rows;
    }

    private void addHooks(List<TracedCall> hooks) {
        for (ShownCall shown : LoopAbridger.abridge(hooks, focus)) {
            TracedCall hook = shown.call();
            addGap(/* nested= */ false, shown.omittedBefore(), "similar call");
            // If a hook only reads PTEs, its own row says enough.
            addHook(hook, /* withServices= */ !onlyReadsPtes(hook));
        }
    }

    /** A query of the checker is shown only if it has thrown, or if it concerns the failure. */
    private void addQueries(List<TracedCall> queries) {
        Stream<TracedCall> throwing = queries.stream().filter(TracedCall::threw);
        Stream<TracedCall> relevant = queries.stream().filter(query -> concernsFailure(query, focus));
        List<TracedCall> shown = Stream.concat(throwing, relevant)
                .distinct()
                .limit(QUERIES_SHOWN)
                .toList();
        if (!shown.isEmpty()) {
            rows.add(Row.ofText(/* nested= */ false, "then the checker asks:"));
            shown.forEach(query -> addHook(query, /* withServices= */ true));
        }
    }

    private void addHook(TracedCall hook, boolean withServices) {
        rows.add(Row.ofHook(hook));
        boolean runsUsersCode = hook.byUser() || hook.services().stream().anyMatch(TracedCall::byUser);
        if (withServices && (isFailingStep || runsUsersCode)) {
            addServices(withoutRereads(hook.services(), HookText::readsPte));
        }
        // The recording keeps only a limited number of service calls, and counts the rest.
        addGap(/* nested= */ true, hook.unrecorded(), "more service call");
        addChangedFields(hook);
    }

    private void addServices(List<TracedCall> services) {
        for (ShownCall shown : LoopAbridger.abridge(services, focus)) {
            addGap(/* nested= */ true, shown.omittedBefore(), "similar call");
            rows.add(Row.ofService(shown.call()));
        }
    }

    private void addChangedFields(TracedCall hook) {
        // The changes that concern the failure come first, because false sorts before true.
        hook.changes().stream()
                .sorted(Comparator.comparing(change -> !focus.seemsToMentionSuspect(change)))
                .limit(CHANGES_SHOWN)
                .forEach(change -> rows.add(Row.ofText(/* nested= */ true, change.text())));
        addGap(/* nested= */ true, hook.changes().size() - CHANGES_SHOWN, "more changed value");
    }

    private void addGap(boolean nested, int omitted, String noun) {
        if (omitted > 0) {
            rows.add(Row.ofGap(nested, "... " + Phrases.count(omitted, noun)));
        }
    }

    private static boolean concernsFailure(TracedCall call, ReportFocus focus) {
        return focus.isAbout(call.operands().symbols());
    }

    private static List<TracedCall> withoutRereads(List<TracedCall> calls, Predicate<TracedCall> isRead) {
        Set<String> seenReads = new HashSet<>();
        List<TracedCall> kept = new ArrayList<>();
        for (TracedCall call : calls) {
            boolean isReread = isRead.test(call) && !seenReads.add(call.text());
            if (!isReread) {
                kept.add(call);
            }
        }
        return kept;
    }

    private static boolean onlyReadsPtes(TracedCall hook) {
        return hook.name().equals("get")
                && !hook.threw()
                && hook.changes().isEmpty()
                && hook.services().stream().allMatch(HookText::readsPte);
    }

    private static boolean readsPte(TracedCall service) {
        return service.name().equals("read");
    }

    static List<String> lines(String indent, TracedStep step, ReportFocus focus, Divergence failure, boolean failing) {
        List<String> lines = new ArrayList<>();
        for (Row row : rows(step, focus, failure, failing)) {
            String margin = row.nested() ? indent + INDENT : indent;
            String continuationMargin = margin + INDENT + INDENT;
            List<String> wrapped = Wrap.words(continuationMargin, row.text());
            lines.add(margin + wrapped.get(0).strip());
            lines.addAll(wrapped.subList(1, wrapped.size()));
            if (!row.place().isEmpty()) {
                appendAtRightMargin(lines, row.place());
            }
        }
        return lines;
    }

    private static void appendAtRightMargin(List<String> lines, String text) {
        int widthNeeded = lines.getLast().length() + INDENT.length() + text.length();
        if (widthNeeded > Wrap.WIDTH) {
            lines.add("");
        }
        String last = lines.removeLast();
        int padding = Math.max(0, Wrap.WIDTH - last.length() - text.length());
        lines.add(last + " ".repeat(padding) + text);
    }

    private record HookFilter(@Nullable Divergence failure, boolean isFailingStep) {
        List<TracedCall> worthShowing(List<TracedCall> hooks) {
            return withoutRereads(hooks, HookText::onlyReadsPtes).stream()
                    .filter(this::isWorthShowing)
                    .toList();
        }

        private boolean isWorthShowing(TracedCall hook) {
            if (onlyReadsPtes(hook) && !mayHaveWrongPte()) {
                return false;
            }
            if (hook.isMissing() && !absenceMayMatter(hook)) {
                return false;
            }
            return isFailingStep || involvesUsersDesign(hook);
        }

        private boolean mayHaveWrongPte() {
            return isFailingStep && failure != null && !failure.differences().isEmpty();
        }

        private boolean absenceMayMatter(TracedCall missingHook) {
            // If the hook has a result, a default answers in its place, so the design has missed nothing.
            if (!missingHook.returnsNothing()) {
                return false;
            }
            // Only the failing step matters, except for a leak: the hook that should have freed it may come long
            // before.
            return isFailingStep || failure == null || DesignEvidence.isLeak(failure);
        }

        /** An inherited hook involves the design only if it changes the design's fields or runs the user's code. */
        private static boolean involvesUsersDesign(TracedCall hook) {
            return !hook.isInherited()
                    || !hook.changes().isEmpty()
                    || hook.services().stream().anyMatch(TracedCall::byUser);
        }
    }

    private record ShownCall(TracedCall call, int omittedBefore) {}

    /** Calls from the same source lines count as rounds of a loop. Shows the first, the last, and two relevant ones. */
    private static final class LoopAbridger {
        private static final int MAX_ROUNDS_SHOWN = 4;

        private LoopAbridger() {}

        static List<ShownCall> abridge(List<TracedCall> calls, ReportFocus focus) {
            Set<Integer> shownIndexes = new TreeSet<>();
            for (List<Integer> rounds : findLoops(calls)) {
                shownIndexes.addAll(roundsToShow(rounds, calls, focus));
            }
            List<ShownCall> shown = new ArrayList<>();
            int previous = -1;
            for (int index : shownIndexes) {
                shown.add(new ShownCall(calls.get(index), /* omittedBefore= */ index - previous - 1));
                previous = index;
            }
            return shown;
        }

        /** For each loop, the indexes of its rounds. A single call is a loop with one round. */
        private static List<List<Integer>> findLoops(List<TracedCall> calls) {
            Map<List<String>, List<Integer>> roundsByCallSites = new HashMap<>();
            for (int i = 0; i < calls.size(); i++) {
                roundsByCallSites
                        .computeIfAbsent(callSites(calls.get(i)), _ -> new ArrayList<>())
                        .add(i);
            }
            return new ArrayList<>(roundsByCallSites.values());
        }

        private static List<String> callSites(TracedCall call) {
            return Stream.concat(Stream.of(call), call.services().stream())
                    .map(part -> part.name() + part.place())
                    .distinct()
                    .toList();
        }

        private static List<Integer> roundsToShow(List<Integer> rounds, List<TracedCall> calls, ReportFocus focus) {
            if (rounds.size() <= MAX_ROUNDS_SHOWN) {
                return rounds;
            }
            int last = rounds.size() - 1;
            List<Integer> shown = new ArrayList<>(List.of(rounds.get(0), rounds.get(last)));
            for (int round : rounds.subList(1, last)) {
                if (shown.size() < MAX_ROUNDS_SHOWN && concernsFailure(calls.get(round), focus)) {
                    shown.add(round);
                }
            }
            return shown;
        }
    }
}
