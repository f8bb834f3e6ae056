package dev.pagetwin.checker.memory;

import dev.pagetwin.spec.memory.Memory;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalInt;

/** The frames of those PTEs of an aligned block that have the contiguous bit. */
public record ContpteBlock(List<OptionalInt> frames) {
    public static ContpteBlock read(Memory memory, int pid, int first) {
        OptionalInt[] frames = new OptionalInt[memory.contPtes()];
        int pagesLeft = memory.limits().pages() - first;
        Arrays.setAll(frames, i -> i < pagesLeft ? memory.contiguousFrame(pid, first + i) : OptionalInt.empty());
        return new ContpteBlock(Arrays.asList(frames));
    }

    public boolean isWhole() {
        OptionalInt head = frames.getFirst();
        for (int i = 1; i < frames.size(); i++) {
            if (!frames.get(i).equals(head.isEmpty() ? head : OptionalInt.of(head.getAsInt() + i))) {
                return false;
            }
        }
        return head.orElse(0) % frames.size() == 0;
    }

    @Override
    public String toString() {
        return "the frames "
                + frames.stream()
                        .map(frame -> frame.isPresent() ? String.valueOf(frame.getAsInt()) : "-")
                        .toList();
    }
}
