package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Content.Field;
import dev.pagetwin.checker.litmus.syscall.page.Page;
import dev.pagetwin.checker.litmus.syscall.page.PageValue;
import dev.pagetwin.checker.litmus.syscall.page.Sets;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Flag;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The {@link Rule}s of the calls that read data or tags. A read must match a possible content, and rules out the
 * others.
 */
final class Reads {
    static final Rule READ = Rule.checkingObservation(Rule.ALWAYS, judgeReadOf(Field.DATA, Field.TAG));

    /** A load instruction, or {@code process_vm_readv}. */
    static final Rule LOAD = Rule.checkingObservation(Rule.ALWAYS, judgeReadOf(Field.DATA));

    /** A read through {@code /proc/self/mem} ({@code __access_remote_vm}). */
    static final Rule MEM_READ = LOAD.definedOnlyIf(Rule.everyVma(vma -> vma.permits(Flag.READ)));

    /** An {@code O_DIRECT} write to disk, which pins and reads the process's page ({@code bio_iov_iter_get_pages}). */
    static final Rule DIRECT_WRITE = LOAD.definedOnlyIf(Rule::hasNoInjectedFailure);

    /** A tag load instruction. */
    static final Rule LDG = Rule.checkingObservation(Rule.ALWAYS, judgeReadOf(Field.TAG));

    /** {@code PTRACE_PEEKMTETAGS} ({@code __access_remote_tags}). */
    static final Rule PTRACE_PEEK = Rule.checkingObservation(Rule.everyVma(Reads::showsTags), judgeReadOf(Field.TAG));

    /** A load with synchronous tag checks. An injected allocation failure would lose the signal's {@code si_code}. */
    static final Rule CHECKED_LOAD = Rule.checkingObservation(
                    Rule.everyVma(vma -> vma.permits(Flag.READ)), Reads::judgeCheckedLoad)
            .definedOnlyIf(Rule::hasNoInjectedFailure);

    private Reads() {}

    static boolean showsTags(Vma vma) {
        return vma.has(Flag.MTE) && vma.permits(Flag.READ);
    }

    private static Rule.Judge judgeReadOf(Field... fields) {
        return (memory, call, seen) -> judgeEachPage(memory, call, fields, seen);
    }

    private static Memory judgeEachPage(Memory before, Call call, Field[] fields, Observation seen) throws Violation {
        Memory memory = before;
        for (int pageIndex = 0; pageIndex < call.len(); pageIndex++) {
            boolean reachedPage = Faults.judgeAccessTookPlace(memory, call, pageIndex, Flag.READ, seen);
            if (reachedPage) {
                Content read = seen.pages().get(pageIndex).content();
                memory = judgePageRead(memory, call, pageIndex, fields, read);
            }
        }
        return memory;
    }

    /**
     * Returns the state with only the contents that agree with the read. {@code pageIndex} is 0 for the call's first
     * page.
     */
    static Memory judgePageRead(Memory memory, Call call, int pageIndex, Field[] fields, Content read)
            throws Violation {
        Range pageRange = call.range().page(pageIndex);
        Set<Content> possible = memory.possibleContents(pageRange.mm(), pageRange.va());
        Set<Content> matching = possible;
        // A KVM guest sees the tags of every page, even without PROT_MTE.
        boolean seesTags = vmaOf(memory, pageRange).has(Flag.MTE) || call.type().isByKvmGuest();
        for (Field field : fields) {
            if (field == Field.TAG && !seesTags) {
                requireZeroTags(call, pageIndex, read);
            } else {
                matching = requireMatching(matching, call, pageIndex, field, read);
            }
        }
        return matching.size() == possible.size() ? memory : keepOnly(memory, pageRange, matching);
    }

    private static Vma vmaOf(Memory memory, Range pageRange) {
        return memory.firstPageOf(pageRange).vma();
    }

    /** Without {@code PROT_MTE} every tag must read as 0, which tells nothing about the page's real tags. */
    private static void requireZeroTags(Call call, int pageIndex, Content read) throws Violation {
        if (firstWrongGranule(Content.ZERO, call, Field.TAG, read) >= 0) {
            throw wrongRead(Set.of(Content.ZERO), call, pageIndex, Field.TAG, read);
        }
    }

    /** @throws Violation if there are none */
    static Set<Content> requireMatching(Set<Content> possible, Call call, int pageIndex, Field field, Content read)
            throws Violation {
        Set<Content> matching = Sets.filter(possible, content -> firstWrongGranule(content, call, field, read) < 0);
        if (matching.isEmpty()) {
            throw wrongRead(possible, call, pageIndex, field, read);
        }
        return matching;
    }

    /** Negative if the content matches what was read. */
    private static int firstWrongGranule(Content content, Call call, Field field, Content read) {
        int count = call.type().takes(Arg.GRANULE) ? 1 : Content.GRANULES;
        return content.firstDifferingGranule(read, field, call.get(Arg.GRANULE), count);
    }

    /** Reports the granule at which the closest possible content goes wrong. */
    private static Violation wrongRead(Set<Content> possible, Call call, int pageIndex, Field field, Content read) {
        int granule = possible.stream()
                .mapToInt(content -> firstWrongGranule(content, call, field, read))
                .max()
                .orElseThrow();
        List<Long> allowed = possible.stream()
                .filter(content -> firstWrongGranule(content, call, field, read) == granule)
                .map(content -> (long) content.get(field, granule))
                .distinct()
                .sorted()
                .toList();
        int found = read.get(field, granule);
        String message = "page " + (call.firstPage() + pageIndex) + ", granule " + granule + ": read "
                + (found == Content.TORN ? "mixed bytes" : field.name().toLowerCase(Locale.ROOT) + " " + found)
                + ", expected " + allowed.stream().map(String::valueOf).collect(Collectors.joining(" or "));
        return new Violation(new Violation.Mismatch(kind(field, found), pageIndex, granule, found, allowed), message);
    }

    private static Violation.Kind kind(Field field, int found) {
        return switch (field) {
            case DATA -> found == 0 ? Violation.Kind.LOST_DATA : Violation.Kind.WRONG_DATA;
            case TAG -> found == 0 ? Violation.Kind.LOST_TAGS : Violation.Kind.WRONG_TAGS;
        };
    }

    private static Memory judgeCheckedLoad(Memory memory, Call call, Observation seen) throws Violation {
        boolean reachedPage = Faults.judgeAccessTookPlace(memory, call, /* i= */ 0, Flag.READ, seen);
        if (!reachedPage) {
            return memory;
        }
        Fault fault = seen.pages().get(0).fault();
        // Without PROT_MTE no tag is checked, whatever the page has.
        boolean checksTags = memory.vma(call.mm(), call.va()).has(Flag.MTE);
        boolean hasPassed = fault == Fault.NONE;
        Set<Content> matching = Sets.filter(memory.possibleContents(call.mm(), call.va()), content -> {
            boolean wouldPass = !checksTags || content.get(Field.TAG, call.get(Arg.GRANULE)) == call.get(Arg.TAG);
            return wouldPass == hasPassed;
        });
        if (matching.isEmpty()) {
            Fault expected = hasPassed ? Fault.TAG_CHECK : Fault.NONE;
            throw Violation.fault(call, /* page= */ 0, fault, expected);
        }
        return keepOnly(memory, call.range(), matching);
    }

    /** Keeps only the given contents of a page: in the file for a shared mapping, and otherwise in the process. */
    private static Memory keepOnly(Memory memory, Range pageRange, Set<Content> contents) {
        Vma vma = vmaOf(memory, pageRange);
        if (vma.shared()) {
            return memory.withFileContents(vma.offset(), /* len= */ 1, _ -> contents);
        }
        return memory.withEachPageChanged(pageRange, page -> keepOnlyInPrivatePage(memory, page, contents));
    }

    /**
     * A private page may be a copy or still the file's. If these would hold 7 and 3, a read of 7 rules out the file's.
     */
    private static Page keepOnlyInPrivatePage(Memory memory, Page page, Set<Content> contents) {
        Set<PageValue> stillPossible = Sets.filter(
                page.valuesAfterPossibleReclaim(),
                value -> Sets.any(memory.possibleContents(page.vma(), value), contents::contains));
        return new Page(page.vma(), stillPossible);
    }
}
