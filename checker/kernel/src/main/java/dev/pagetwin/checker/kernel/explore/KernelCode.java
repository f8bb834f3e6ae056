package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.cex.Resource;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The kinds of kernel functions that matter to conflicts. They are known by their names. */
enum KernelCode {
    /** Takes a sleeping lock for itself, or tries to. */
    LOCK("^(down_write|mutex_(try)?lock)"),
    SHARED_LOCK("^(down_read|downgrade_write)"),
    UNLOCK("^(up_write|up_read|mutex_unlock)"),
    SPIN_LOCK("^_raw_(spin|write)_lock"),
    SPIN_UNLOCK("^_raw_(spin|write)_unlock"),
    /** Its accesses are no conflicts. */
    BOOKKEEPING(Resource.text(KernelCode.class, "bookkeeping.txt")
            .lines()
            .filter(line -> !line.isEmpty() && !line.startsWith("#"))
            .collect(Collectors.joining("|")));

    private final Pattern names;

    KernelCode(String names) {
        this.names = Pattern.compile(names);
    }

    Pattern names() {
        return names;
    }

    /** The instructions of each kind in one kernel. */
    record Instructions(Map<KernelCode, BitSet> byKind) {
        static Instructions of(Function<KernelCode, BitSet> find) {
            Map<KernelCode, BitSet> byKind = new EnumMap<>(KernelCode.class);
            for (KernelCode kind : values()) {
                byKind.put(kind, find.apply(kind));
            }
            return new Instructions(byKind);
        }

        /** What an instruction does to a lock, or null. */
        @Nullable
        KernelCode locking(int instruction) {
            for (KernelCode kind : values()) {
                if (kind != BOOKKEEPING && is(kind, instruction)) {
                    return kind;
                }
            }
            return null;
        }

        boolean is(KernelCode kind, int instruction) {
            BitSet instructions = byKind.get(kind);
            return instructions != null && instructions.get(instruction);
        }
    }
}
