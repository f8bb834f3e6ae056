package dev.pagetwin.checker.reviews.policy;

/** A LIFO list of free frames ({@code free_list} for one order and migratetype). */
final class FreeList {
    private final int[] frames;
    private int size;

    FreeList(int max) {
        frames = new int[max];
    }

    int size() {
        return size;
    }

    /** The frame at a zero-based index. */
    int at(int i) {
        return frames[i];
    }

    void addFirst(int frame) {
        System.arraycopy(frames, 0, frames, 1, size++);
        frames[0] = frame;
    }

    void addLast(int frame) {
        frames[size++] = frame;
    }

    /** Removes the frame if present. */
    void remove(int frame) {
        for (int i = 0; i < size; i++) {
            if (frames[i] == frame) {
                System.arraycopy(frames, i + 1, frames, i, --size - i);
                return;
            }
        }
    }
}
