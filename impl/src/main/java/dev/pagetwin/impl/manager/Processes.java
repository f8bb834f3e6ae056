package dev.pagetwin.impl.manager;

/** The processes that exist, in a ring. A child comes right after its parent, so relatives are near each other. */
final class Processes {
    private final int[] next;
    private final int[] previous;
    private int count = 1;

    /** Process 0 is its own neighbour. */
    Processes(int limit) {
        next = new int[limit];
        previous = new int[limit];
    }

    int count() {
        return count;
    }

    int next(int mm) {
        return next[mm];
    }

    /** For a process that has exited, the one that came before it then. */
    int previous(int mm) {
        return previous[mm];
    }

    void add(int parent, int child) {
        link(child, next[parent]);
        link(parent, child);
        count++;
    }

    void remove(int mm) {
        link(previous[mm], next[mm]);
        count--;
    }

    private void link(int first, int second) {
        next[first] = second;
        previous[second] = first;
    }
}
