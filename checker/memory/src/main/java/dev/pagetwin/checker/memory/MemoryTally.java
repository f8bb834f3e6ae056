package dev.pagetwin.checker.memory;

import dev.pagetwin.checker.memory.MemoryCall.Access;
import dev.pagetwin.checker.memory.MemoryCall.Fork;
import dev.pagetwin.checker.memory.MemoryCall.Load;
import dev.pagetwin.checker.memory.MemoryCall.Mmap;
import dev.pagetwin.checker.memory.MemoryCall.Pointer;
import dev.pagetwin.checker.memory.MemoryCall.Range;
import dev.pagetwin.checker.memory.MemoryCall.Read;
import dev.pagetwin.checker.memory.MemoryCall.Store;
import dev.pagetwin.checker.memory.MemoryCall.Unit;
import dev.pagetwin.spec.memory.LinuxOutcomes.Rule;
import dev.pagetwin.spec.memory.Memory;
import dev.pagetwin.spec.memory.Memory.Reason;
import dev.pagetwin.spec.memory.MemorySpecification;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;

/** What the chains have tested. It counts only calls that have succeeded, and not what the generator has tried. */
public final class MemoryTally {
    private @MonotonicNonNull MemoryTraits traits;

    /** The names of the methods that have succeeded, and the reasons of refusals. */
    private final Set<String> reached = new HashSet<>();

    private final Map<Rule, Integer> chainsOfRule = new EnumMap<>(Rule.class);
    private int chains;
    private int chainsUnderPressure;
    private int chainsCutShort;
    private long calls;
    private int longestMapping;
    private int longestArray;
    private int mostProcesses = 1;
    private long wholePages;
    private long swappedOut;
    private long taggedSwappedOut;
    private boolean hasLoadedAStore;
    private boolean hasSeenBlock;
    private boolean hasSeenUse;
    private boolean hasCheckedLeaks;

    private boolean isUnderPressure;
    private int storesOfChain;
    private int storesAtLastCount;
    private Pointer nextInARow = new Pointer(0, 0, 0);
    private int loadsInARow;

    void begin(MemoryTraits ofChain) {
        traits = ofChain;
        isUnderPressure = false;
        storesOfChain = 0;
        storesAtLastCount = 0;
    }

    void count(MemoryCall call, Answer answer, MemorySpecification after) {
        calls++;
        if ((answer instanceof Answer.Failure failure ? failure.asRefusal() : answer)
                instanceof Answer.Refusal refusal) {
            reached.add(refusal.reason().name());
            return;
        }
        reached.add(call.name());
        if (call instanceof MemoryCall.OnRange) {
            Ability.EXTENDED.stream()
                    .filter(ability -> ability.isNeededBy(call))
                    .forEach(ability -> reached.add(ability.toString()));
        }
        if (call instanceof MemoryCall.Write write) {
            longestArray = Math.max(longestArray, write.length() / write.unit().inAPage());
        }
        switch (call) {
            case Mmap mmap ->
                longestMapping = Math.max(longestMapping, mmap.range().pages());
            case Fork _ -> mostProcesses = Math.max(mostProcesses, after.pids().size());
            case Store _ -> storesOfChain++;
            case Load(Pointer pointer) -> countLoad(pointer, answer);
            case Read(Unit unit, Pointer pointer, int length)
            when unit == Unit.BYTE ->
                wholePages += Math.max(0, length - Math.floorMod(-pointer.offset(), Memory.PAGE)) / Memory.PAGE;
            default -> {}
        }
        if (!(call instanceof Access) && !isUnderPressure && storesOfChain > storesAtLastCount) {
            storesAtLastCount = storesOfChain;
            long ram = after.limits().ram();
            isUnderPressure = storesOfChain > ram && after.mappedPages() > ram && writtenPages(after) > ram;
        }
    }

    private void countLoad(Pointer pointer, Answer answer) {
        hasLoadedAStore |= !answer.equals(new Answer.Value(0));
        loadsInARow = pointer.offset() > 0 && pointer.withTag(0).equals(nextInARow) ? loadsInARow + 1 : 1;
        nextInARow = pointer.withTag(0).plus(1);
        wholePages += loadsInARow / Memory.PAGE;
    }

    /** A shared or untouched page may need no frame. Each that was written by itself needs one, or a slot. */
    private static int writtenPages(MemorySpecification state) {
        Set<ByteBuffer> contents = Collections.newSetFromMap(new IdentityHashMap<>());
        for (int pid : state.pids()) {
            state.pagesOf(pid).values().stream()
                    .filter(page -> !page.isZero())
                    .forEach(page -> contents.add(page.bytes()));
        }
        return contents.size();
    }

    /** A kernel does not say which pages have gone, so the untagged ones count as the first. */
    void countSwappedOut(int pages, Range range, MemorySpecification state) {
        long untagged = state.pagesOf(range.pid()).subMap(range.page(), range.page() + range.pages()).values().stream()
                .filter(page -> !page.tagged())
                .count();
        swappedOut += pages;
        taggedSwappedOut += Math.max(0, pages - untagged);
    }

    void countBlock() {
        hasSeenBlock = true;
    }

    boolean hasSeenUse() {
        return hasSeenUse;
    }

    void countUse() {
        hasSeenUse = true;
    }

    void countLeakCheck() {
        hasCheckedLeaks |= hasSeenUse;
    }

    void countCutShort() {
        chainsCutShort++;
    }

    void end(Set<Rule> followed) {
        chains++;
        chainsUnderPressure += isUnderPressure ? 1 : 0;
        followed.forEach(rule -> chainsOfRule.merge(rule, 1, Integer::sum));
    }

    public int chains() {
        return chains;
    }

    public long calls() {
        return calls;
    }

    /** Without this, the chains have tested nothing. */
    public boolean hasLoadedAStore() {
        return hasLoadedAStore;
    }

    /**
     * The lines of a PASS.
     *
     * @param alsoUntested what the caller knows to be untested
     */
    public List<String> describe(List<String> alsoUntested) {
        MemoryTraits tested = traits;
        if (tested == null) {
            return List.of("0 chains");
        }
        List<String> checks = new ArrayList<>();
        if (hasCheckedLeaks) {
            checks.add("leaks that inUse() counts");
        }
        if (hasSeenBlock) {
            checks.add("contpte blocks");
        }
        List<String> lines = new ArrayList<>();
        String pressure = tested.isKernel() ? "" : number(chainsUnderPressure) + " under memory pressure, ";
        lines.add(count(chains, "chain") + ", " + pressure + count(calls, "call")
                + (checks.isEmpty() ? "" : ", checked for " + String.join(" and ", checks)));
        String budget = tested.copiesRanges()
                ? "; " + count(longestArray, "page") + " written at once"
                : ", within a budget of single calls; override " + String.join(", ", tested.inheritedRanges())
                        + " for more";
        lines.add("reached: a range of " + count(longestMapping, "page") + "; " + mostProcesses
                + (mostProcesses == 1 ? " process; " : " processes; ") + count(wholePages, "whole page") + " compared"
                + budget);
        if (swappedOut > 0) {
            lines.add("swapped out: " + count(swappedOut, "page") + ", at least " + number(taggedSwappedOut)
                    + " of them tagged");
        }
        if (!chainsOfRule.isEmpty()) {
            lines.add(chainsOfRule.entrySet().stream()
                    .map(rule -> rule.getKey() + " in " + count(rule.getValue(), "chain"))
                    .collect(Collectors.joining(", ", "follows Linux: ", "")));
        }
        lines.add("not tested: "
                + String.join(
                        "; ",
                        Stream.concat(untested(tested).stream(), alsoUntested.stream())
                                .toList()));
        return lines;
    }

    private List<String> untested(MemoryTraits tested) {
        List<String> lacking = new ArrayList<>();
        List<String> missed = new ArrayList<>(List.of("mmap", "munmap"));
        for (Ability ability : Ability.values()) {
            if (tested.has(ability)) {
                missed.addAll(goalsOf(ability));
            } else if (tested.isKernel() || !Ability.EXTENDED.contains(ability)) {
                lacking.add(ability.toString());
            }
        }
        missed.removeAll(reached);
        if (!tested.isKernel()) {
            addGapsOfJava(tested, lacking, missed);
        } else if (tested.has(Ability.SWAP) && swappedOut == 0) {
            missed.add("a page that has left RAM");
        }

        List<String> untested = new ArrayList<>();
        if (!lacking.isEmpty()) {
            untested.add((tested.isKernel() ? "" : "it lacks ") + String.join(", ", lacking));
        }
        if (!missed.isEmpty()) {
            // The chains leave out a kernel's calls once they have failed.
            untested.add(
                    (tested.isKernel() ? "no chain succeeded with " : "no chain reached ") + String.join(", ", missed));
        }
        if (chainsCutShort > 0) {
            untested.add("the end of " + count(chainsCutShort, "chain") + " whose refusals left too many states open");
        }
        untested.add(
                tested.isKernel()
                        ? "leaks, races and memory pressure"
                        : "whether pageOut swaps a page out, which no call can see");
        return untested;
    }

    private void addGapsOfJava(MemoryTraits tested, List<String> lacking, List<String> missed) {
        if (!tested.countsUse()) {
            lacking.add("inUse() for leaks");
        } else if (!hasCheckedLeaks) {
            missed.add(hasSeenUse ? "a check for leaks" : "an inUse() above 0, for leaks");
        }
        if (tested.contPtes() == 0) {
            lacking.add("contPtes() for contpte blocks");
        } else if (!hasSeenBlock) {
            missed.add("contpte blocks");
        }
        if (chainsUnderPressure == 0) {
            missed.add("memory pressure");
        }
        if (!tested.isExtended()) {
            lacking.add("the calls of ExtendedMemory");
        }
    }

    private static List<String> goalsOf(Ability ability) {
        return switch (ability) {
            case TAGS -> List.of("ldg", "stg", Reason.TAG_CHECK.name());
            case SWAP -> List.of("swapon", "swapoff");
            case FORK -> List.of("fork", "exit");
            case DONTNEED -> List.of("dontNeed");
            case PAGEOUT -> List.of("pageOut");
            default -> List.of(ability.toString());
        };
    }

    private static String count(long count, String noun) {
        return number(count) + " " + noun + (count == 1 ? "" : "s");
    }

    private static String number(long count) {
        return String.format(Locale.ROOT, "%,d", count);
    }
}
