package dev.pagetwin.checker.litmus.syscall;

/**
 * Accesses by a KVM guest with {@code KVM_CAP_ARM_MTE}, whose memory is the process's range. They are the process's
 * own, except that every page has tags, also without {@code PROT_MTE} ({@code user_mem_abort}).
 */
final class KvmGuests {
    /** {@code ldg} in the guest, or {@code KVM_ARM_MTE_COPY_TAGS} from it. */
    static final Rule LDG = Reads.LDG.limitedTo(KvmGuests::limit);

    /** A store or {@code stg} in the guest. */
    static final Rule WRITE = Writes.STORE.limitedTo(KvmGuests::limit);

    /**
     * {@code KVM_ARM_MTE_COPY_TAGS} to the guest. The dirty log would miss that, so it is refused while there is one.
     */
    static final Rule POKE = Rule.observing(Rule.ALWAYS, KvmGuests::poke).limitedTo(KvmGuests::limit);

    /** {@code KVM_ARM_MTE_COPY_TAGS} for all tags of a range, in one request. */
    static final Rule COPY = TagRanges.COPY.limitedTo(KvmGuests::limit);

    /** The errors of {@code KVM_ARM_MTE_COPY_TAGS} and {@code KVM_CAP_ARM_MTE} ({@code virt/kvm/api.rst}). */
    static final Rule REFUSAL = Rule.observing(Rule.ALWAYS, KvmGuests::refusal)
            .limitedTo(KvmGuests::limit)
            .limitedTo(Rule::notHugetlb)
            .limitedTo(Rule::noShortage);

    private KvmGuests() {}

    private static Memory refusal(Memory memory, Call call, Observation seen) throws Violation {
        String error = switch (call.word(Arg.FLAW)) {
            case "no-slot", "peek-buffer", "poke-buffer" -> "EFAULT";
            case "logging" -> "EBUSY";
            default -> "EINVAL";
        };
        return Rule.returns(Errno.result(error), memory, seen);
    }

    private static Memory poke(Memory memory, Call call, Observation seen) throws Violation {
        Observation.Fault fault = seen.pages().get(0).fault();
        if (call.has(Arg.LOG) && fault != Observation.Fault.ERROR) {
            throw Violation.fault(call, 0, fault, Observation.Fault.ERROR);
        }
        return call.has(Arg.LOG) ? memory : WRITE.judge().apply(memory, call, seen);
    }

    /** A guest gets the usual range. KVM refuses a slot on a file that cannot have tags. */
    private static boolean limit(Memory memory, Call call) {
        return !memory.setup().has(Arg.LOW) && !memory.setup().has(Arg.FILE);
    }
}
