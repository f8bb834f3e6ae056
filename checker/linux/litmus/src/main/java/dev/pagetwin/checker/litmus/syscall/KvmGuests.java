package dev.pagetwin.checker.litmus.syscall;

/**
 * The {@link Rule}s of a KVM guest with {@code KVM_CAP_ARM_MTE}, whose memory is the test range. Its accesses are like
 * the process's own, but every page has tags, even without {@code PROT_MTE} ({@code user_mem_abort}).
 */
final class KvmGuests {
    /** {@code ldg} in the guest, or {@code KVM_ARM_MTE_COPY_TAGS} from it. */
    static final Rule LDG = Reads.LDG.definedOnlyIf(KvmGuests::setupAllowsGuest);

    /** A store or {@code stg} in the guest. */
    static final Rule WRITE = Writes.STORE.definedOnlyIf(KvmGuests::setupAllowsGuest);

    /** {@code KVM_ARM_MTE_COPY_TAGS} to the guest. KVM refuses it during dirty logging, since the log would miss it. */
    static final Rule POKE =
            Rule.checkingObservation(Rule.ALWAYS, KvmGuests::poke).definedOnlyIf(KvmGuests::setupAllowsGuest);

    /** {@code KVM_ARM_MTE_COPY_TAGS} for all tags of a range, in one request. */
    static final Rule COPY = TagRanges.COPY.definedOnlyIf(KvmGuests::setupAllowsGuest);

    /** The errors of {@code KVM_ARM_MTE_COPY_TAGS} and {@code KVM_CAP_ARM_MTE} ({@code virt/kvm/api.rst}). */
    static final Rule REFUSAL = Rule.checkingObservation(Rule.ALWAYS, KvmGuests::refusal)
            .definedOnlyIf(KvmGuests::setupAllowsGuest)
            .definedOnlyIf(Rule::isNotHugetlb)
            .definedOnlyIf(Rule::hasNoInjectedFailureOrLimit);

    private KvmGuests() {}

    private static Memory refusal(Memory memory, Call call, Observation seen) throws Violation {
        String error = switch (call.valueText(Arg.FLAW)) {
            case "no-slot", "peek-buffer", "poke-buffer" -> "EFAULT";
            case "logging" -> "EBUSY";
            default -> "EINVAL";
        };
        return Rule.requireResult(Errno.resultOfName(error), memory, seen);
    }

    private static Memory poke(Memory memory, Call call, Observation seen) throws Violation {
        Observation.Fault fault = seen.pages().get(0).fault();
        if (call.has(Arg.LOG) && fault != Observation.Fault.ERROR) {
            throw Violation.fault(call, 0, fault, Observation.Fault.ERROR);
        }
        return call.has(Arg.LOG) ? memory : WRITE.judge().apply(memory, call, seen);
    }

    /** A guest cannot use address 0. KVM refuses a memory slot on a disk file, which cannot have tags. */
    private static boolean setupAllowsGuest(Memory memory, Call call) {
        return !memory.setup().has(Arg.LOW) && !memory.hasDiskFile();
    }
}
