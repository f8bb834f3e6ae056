package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.harm.Stores;
import dev.pagetwin.checker.model.twin.harm.Stores.Kind;
import dev.pagetwin.checker.model.guard.Thrown;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Ldg;
import dev.pagetwin.spec.op.access.Load;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Says in one sentence what a failure means for the program, such as "process A reads tag 0 at v0, but stored 1". It
 * reads the words of a {@link Counterexample}, since {@code show} has only the file. The sentence names only processes,
 * calls and stores that occur in its steps.
 */
public final class FailureSentence {
    private static final Pattern WRONG_READ = Pattern.compile("([A-Z]) reads wrong (tags|data) at (v[0-9]+)");
    private static final Pattern LEAKED_FIELD = Pattern.compile("saved tags leak: ([\\w.]+(?:[\\[{].*)?)");
    private static final String LEAK = "saved tags leak: ";
    private static final Pattern PROCESS = Pattern.compile("\\b[A-Z]\\b");
    private static final Pattern DIGITS = Pattern.compile("[0-9a-f]+");

    private FailureSentence() {}

    /**
     * The sentence, in lower case and without a full stop. It is about the kernel's state if no effect on the program
     * is known.
     */
    public static String of(Counterexample cex) {
        Divergence failure = cex.divergence();
        Counterexample.Step last = cex.steps().get(cex.steps().size() - 1);
        Stores stores = new Stores();
        cex.steps().forEach(step -> stores.add(step.op(), step.result()));
        String read = wrongValue(last, failure.implResult(""), stores);
        if (read != null) {
            return read;
        }
        Counterexample.End end = cex.end();
        if (end != null && Thrown.where(failure) == null) {
            return ofHarm(end, failure, stores);
        }
        String call = Ops.kindOf(last.op()).name();
        if (failure.differences().isEmpty()) {
            // The rule's own sentence is about all runs, and follows the steps.
            return CexText.sentences(cex).keySet().stream()
                    .findFirst()
                    .map(rule -> call + " breaks a rule: " + rule)
                    .orElse(call + " breaks the design's invariant or promise " + String.join(", ", failure.broken()));
        }
        Difference first = failure.differences().get(0);
        String problem = Objects.requireNonNullElse(Thrown.where(failure), first.impl());
        return switch (failure.failure()) {
            case CRASH -> call + " goes wrong: " + problem;
            case REPRESENTATION -> call + " corrupts the kernel's state: " + problem;
            case PROGRESS -> "after " + call + ", the kernel cannot finish its work: " + problem;
            case DIVERGENCE, INVARIANT ->
                first.path().equals("result")
                        ? call + " returns " + first.impl() + ", but must return " + first.spec()
                        : "after " + call + ", " + first.words();
        };
    }

    /** Describes a read that has returned another value; null for any other step. */
    private static @Nullable String wrongValue(Counterexample.Step step, String found, Stores stores) {
        String stored = step.result().text();
        if (!DIGITS.matcher(found).matches() || !(step.result() instanceof Result.Value expected)) {
            return null;
        }
        Op op = Raced.without(step.op());
        if (op instanceof Ldg ldg) {
            boolean isOwn = stores.has(Kind.TAGS, ldg.mm() + " " + ldg.va(), expected.value());
            return reads(ldg.mm(), "tag " + found, ldg.va(), stored, isOwn);
        }
        if (op instanceof Load load) {
            boolean isOwn = stores.has(Kind.DATA, load.mm() + " " + load.va(), expected.value());
            return reads(load.mm(), "the value " + found, load.va(), stored, isOwn);
        }
        return null;
    }

    /** @param isOwn whether the process has itself stored the expected value there */
    private static String reads(Object process, String found, Object place, String expected, boolean isOwn) {
        return "process " + process + " reads " + found + " at " + place + (isOwn ? ", but stored " : " instead of ")
                + expected;
    }

    private static String ofHarm(Counterexample.End end, Divergence failure, Stores stores) {
        String words = end.harm().words();
        Matcher read = WRONG_READ.matcher(words);
        if (read.matches() && end.steps().isEmpty()) {
            String withValues = withValues(read, failure.differences(), stores);
            if (withValues != null) {
                return withValues;
            }
        }
        Matcher leak = LEAKED_FIELD.matcher(words);
        if (leak.matches()) {
            return LEAK + "no page needs " + leak.group(1) + " any more, but it is not freed";
        }
        if (words.startsWith(LEAK + "block ")) {
            return "tag storage leaks: " + words.substring(LEAK.length());
        }
        // The name of a leak is the design's, and may have any capital letter.
        if (words.startsWith(LEAK)) {
            return words;
        }
        // What may follow, such as "so reclaim may discard it", has not happened in this run.
        return PROCESS.matcher(words.replaceFirst(", so .*", "")).replaceFirst("process $0");
    }

    /** Returns null unless the differences leave no doubt about the page that the process reads. */
    private static @Nullable String withValues(Matcher read, List<Difference> differences, Stores stores) {
        String field = String.valueOf(read.group(2));
        List<Difference> pages = differences.stream()
                .filter(difference -> difference.path().matches("page p[0-9]+ / " + field))
                .toList();
        if (pages.size() != 1
                || differences.stream().anyMatch(difference -> difference.path().startsWith("mm "))) {
            return null;
        }
        String process = String.valueOf(read.group(1));
        String va = String.valueOf(read.group(3));
        String stored = pages.get(0).spec();
        String found = pages.get(0).impl();
        if (field.equals("data")) {
            boolean isOwn =
                    stored.matches("[0-9]{1,9}") && stores.has(Kind.DATA, process + " " + va, Integer.parseInt(stored));
            return reads(process, "the value " + found, va, stored, isOwn);
        }
        int granule = Arrays.mismatch(stored.toCharArray(), found.toCharArray());
        // A file cuts the tags of a large page short.
        boolean isShown = granule >= 0
                && granule < Math.min(stored.length(), found.length())
                && DIGITS.matcher(stored.substring(0, granule + 1)).matches();
        if (!isShown) {
            return null;
        }
        String place = stored.length() == 1 ? va : "granule " + granule + " of " + va;
        String expected = stored.substring(granule, granule + 1);
        boolean isOwn = stores.has(Kind.TAGS, process + " " + va, Integer.parseInt(expected, 16));
        return reads(process, "tag " + found.charAt(granule), place, expected, isOwn);
    }
}
