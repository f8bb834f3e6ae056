package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.twin.CrashPlace;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.harm.Harm;
import dev.pagetwin.checker.model.twin.harm.StoreHistory;
import dev.pagetwin.checker.model.twin.harm.StoreHistory.Kind;
import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Ldg;
import dev.pagetwin.spec.op.access.Load;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.state.MmId;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Says in one sentence what a failure means for the program, such as "process A reads tag 0 at v0, but stored 1". Every
 * report of a failure begins with this sentence. The first case that applies decides what the sentence describes:
 *
 * <ol>
 *   <li>If the failing step has read a wrong value, it describes that read.
 *   <li>If nothing was thrown and the counterexample records a {@link Harm} (an effect that user space can see), it
 *       describes that effect.
 *   <li>Otherwise it describes the kernel: a broken rule, an exception, or the first field that differs from the
 *       specification.
 * </ol>
 *
 * <p>The sentence names only processes, calls and stores that occur in the steps of the counterexample.
 */
public final class FailureSentence {
    /** Tags, as a counterexample file has them: one hexadecimal digit for each granule. */
    private static final Pattern HEX_DIGITS = Pattern.compile("[0-9a-f]+");

    private FailureSentence() {}

    /**
     * The sentence, in lower case and without a full stop. It is about the kernel's state if no effect on the program
     * is known.
     */
    public static String of(Counterexample cex) {
        Divergence failure = cex.divergence();
        Counterexample.Step last = cex.steps().get(cex.steps().size() - 1);
        // Collect what each process has stored, so that the sentence can say "but stored 1".
        StoreHistory stores = new StoreHistory();
        cex.steps().forEach(step -> stores.add(step.op(), step.result()));
        String wrongResult = describeWrongResult(last, failure, stores);
        if (wrongResult != null) {
            return wrongResult;
        }
        // The end holds the harm, and any further steps that are needed to show the harm. It is null if none is known.
        Counterexample.End end = cex.end();
        boolean hasThrown = CrashPlace.describeThrowSite(failure) != null;
        if (end != null && !hasThrown) {
            return describeHarm(end, failure, stores);
        }
        return describeState(cex, Ops.kindOf(last.op()).name());
    }

    /** Names the broken rule, the exception or the first difference after the failing {@code call}. */
    private static String describeState(Counterexample cex, String call) {
        Divergence failure = cex.divergence();
        if (failure.differences().isEmpty()) {
            // Only name the rule. Its full statement is general, and the report prints it below the steps.
            List<String> builtInRules =
                    List.copyOf(CexFacts.statementsOfBrokenProperties(cex).keySet());
            if (builtInRules.isEmpty()) {
                return call + " breaks the design's invariant or promise " + String.join(", ", failure.broken());
            }
            return call + " breaks a rule: " + builtInRules.get(0);
        }
        Difference first = failure.differences().get(0);
        // For the first three kinds of failure below, impl() is a description of the problem.
        String problem = Objects.requireNonNullElse(CrashPlace.describeThrowSite(failure), first.impl());
        return switch (failure.failure()) {
            case CRASH -> call + " goes wrong: " + problem;
            case REPRESENTATION -> call + " corrupts the kernel's state: " + problem;
            case PROGRESS -> "after " + call + ", the kernel cannot finish its work: " + problem;
            case DIVERGENCE, INVARIANT ->
                first.isResult()
                        ? call + " returns " + first.impl() + ", but must return " + first.spec()
                        : "after " + call + ", " + first.words();
        };
    }

    /** Describes a failing step that is a read and has returned a wrong value; null for any other step. */
    private static @Nullable String describeWrongResult(
            Counterexample.Step step, Divergence failure, StoreHistory stores) {
        // The step holds the specification's result. implResult() gives the implementation's result if it differs, and
        // otherwise its argument. Go on only if they differ and both are values, as opposed to "ok" or an error.
        Result implResult = ValueText.parseResult(failure.implResult(/* specResult= */ ""));
        if (!(implResult instanceof Result.Value found) || !(step.result() instanceof Result.Value expected)) {
            return null;
        }
        // Ignore any racing access of another CPU. Ldg reads a tag, and Load reads data.
        Op op = Raced.withoutRace(step.op());
        if (op instanceof Ldg ldg) {
            boolean storedItself = stores.hasStored(Kind.TAGS, ldg.mm(), ldg.va(), expected.value());
            return describeRead(ldg.mm(), "tag " + found.text(), ldg.va().symbol(), expected.text(), storedItself);
        }
        if (op instanceof Load load) {
            boolean storedItself = stores.hasStored(Kind.DATA, load.mm(), load.va(), expected.value());
            return describeRead(
                    load.mm(), "the value " + found.text(), load.va().symbol(), expected.text(), storedItself);
        }
        return null;
    }

    /** @param storedItself whether the process has itself stored the expected value there */
    private static String describeRead(
            MmId process, String found, String place, String expected, boolean storedItself) {
        return "process " + process + " reads " + found + " at " + place
                + (storedItself ? ", but stored " : " instead of ") + expected;
    }

    private static String describeHarm(Counterexample.End end, Divergence failure, StoreHistory stores) {
        Harm harm = end.harm();
        if (harm instanceof Harm.LeakedTags leak) {
            return describeLeak(leak);
        }
        if (harm instanceof Harm.Event event) {
            // For example: "the page of " + "process A" + " at v0 is wrongly marked clean". The event also names a
            // possible consequence. That is left out, because it has not happened in this run.
            return event.opening() + (event.process() == null ? "" : "process " + event.process()) + event.closing();
        }
        // The only other harm is a wrong read. Try to name the values, which come from the differences. These describe
        // the state right after the failing step, so they are of no use if further steps lie before the read.
        Harm.WrongRead read = (Harm.WrongRead) harm;
        Difference page = end.steps().isEmpty() ? findPageThatIsRead(read, failure.differences()) : null;
        String withValues = page == null ? null : describeWithValues(read, page, stores);
        return withValues != null ? withValues : "process " + read.words();
    }

    /** The design says what has leaked: one of its fields such as {@code saved[3]}, a block, or anything else. */
    private static String describeLeak(Harm.LeakedTags leak) {
        if (leak.isField()) {
            return Harm.LeakedTags.PREFIX + "no page needs " + leak.description() + " any more, but it is not freed";
        }
        return leak.isBlock() ? "tag storage leaks: " + leak.description() : leak.words();
    }

    /**
     * Finds the difference in the content of the page that is read. Returns null unless exactly one page differs and
     * all address spaces agree. Otherwise it is not certain which page the read sees.
     */
    private static @Nullable Difference findPageThatIsRead(Harm.WrongRead read, List<Difference> differences) {
        String field = read.kind() == Kind.TAGS ? "tags" : "data";
        List<Difference> pages = differences.stream()
                .filter(difference -> difference.place().isFieldOfPage(field))
                .toList();
        boolean mappingDiffers =
                differences.stream().anyMatch(difference -> difference.place().process() != null);
        return pages.size() == 1 && !mappingDiffers ? pages.get(0) : null;
    }

    /** Names the wrong and the right value; null if the counterexample does not have them. */
    private static @Nullable String describeWithValues(Harm.WrongRead read, Difference page, StoreHistory stores) {
        String stored = page.spec();
        String found = page.impl();
        String va = read.va().symbol();
        if (read.kind() == Kind.DATA) {
            boolean fitsInInt = stored.matches("[0-9]{1,9}");
            boolean storedItself =
                    fitsInInt && stores.hasStored(Kind.DATA, read.process(), read.va(), Integer.parseInt(stored));
            return describeRead(read.process(), "the value " + found, va, stored, storedItself);
        }
        // Both strings have one digit for each granule. For "1123" and "1103", the first wrong granule is number 2.
        int granule = Arrays.mismatch(stored.toCharArray(), found.toCharArray());
        // A counterexample file cuts the tags of a large page short. So check that the mismatch lies among the digits,
        // and not after the cut.
        boolean isRecorded = granule >= 0
                && granule < Math.min(stored.length(), found.length())
                && HEX_DIGITS.matcher(stored.substring(0, granule + 1)).matches();
        if (!isRecorded) {
            return null;
        }
        String place = stored.length() == 1 ? va : "granule " + granule + " of " + va;
        String expected = stored.substring(granule, granule + 1);
        boolean storedItself = stores.hasStored(Kind.TAGS, read.process(), read.va(), Integer.parseInt(expected, 16));
        return describeRead(read.process(), "tag " + found.charAt(granule), place, expected, storedItself);
    }
}
