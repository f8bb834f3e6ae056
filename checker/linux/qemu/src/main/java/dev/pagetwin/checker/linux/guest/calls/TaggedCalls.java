package dev.pagetwin.checker.linux.guest.calls;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Generates a program for each address argument of each call, which passes that address with a tag. */
public final class TaggedCalls {
    /** Any tag but 0 would do. */
    private static final int TAG = 9;

    private static final Program USUAL_START = Program.parse("setup; mmap mte=yes; store data=1");

    /** The arguments that select a system call, as {@code via} does for {@code migrate}. */
    private static final List<Arg> INTERFACES = List.of(Arg.VIA, Arg.WALK);

    private TaggedCalls() {}

    static List<Program> programs() {
        List<Program> programs = new ArrayList<>();
        for (CallType type : CallType.values()) {
            if (!type.passesAddress()) {
                continue;
            }
            // The specification does not predict the result for a tagged address.
            Program start = CallTable.precondition(type).orElse(USUAL_START).asUnchecked();
            // A call has up to two addresses: VA, which is page 0, and for calls such as mremap the destination TO,
            // which is page 1.
            Program twoPages = new Program(start.setup().with(Arg.PAGES, 2), start.calls());
            for (Call call : variants(type)) {
                programs.add(twoPages.followedBy(List.of(call.with(Arg.VA_TAG, TAG))));
                if (type.takes(Arg.TO)) {
                    programs.add(twoPages.followedBy(List.of(call.with(Arg.TO_TAG, TAG))));
                }
            }
        }
        return programs;
    }

    public static Program untagged(Program program) {
        return program.map(call -> call.with(Arg.VA_TAG, 0).with(Arg.TO_TAG, 0));
    }

    /** {@code Call.with} ignores an argument that the type does not take, so most types give a single call. */
    private static Set<Call> variants(CallType type) {
        Call plain = Call.of(type).with(Arg.TO, 1);
        Set<Call> variants = new LinkedHashSet<>();
        for (Arg arg : INTERFACES) {
            for (String word : arg.words()) {
                variants.add(plain.with(arg, word));
            }
        }
        return variants;
    }
}
