package dev.pagetwin.impl.arch.adi;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Arrays;

/**
 * Holds the memory tags of the swapped-out pages of one address space, keyed by virtual page, as Linux does on SPARC.
 *
 * <p>The store has a fixed number of descriptors. A descriptor holds the tags of a range of pages, and counts its
 * users. A save adds a user, and a restore drops one. A descriptor without users is free. Tags are packed two to a
 * byte.
 */
final class TagStore {
    static final int NO_DESCRIPTOR = -1;

    private final int maxPages;

    private final int tagBytes;

    private final @VpnNo int[] start;

    /** The last page of each descriptor's range. */
    private final @VpnNo int[] end;

    private final int[] users;

    /** For each descriptor, the packed tags of the pages of its range, one page after the other. */
    private final byte[][] tags;

    /**
     * @param descriptors number of descriptors, at least 1
     * @param maxPages maximum pages per descriptor, at least 1
     */
    TagStore(int descriptors, int maxPages, int tagBytes) {
        this.maxPages = maxPages;
        this.tagBytes = tagBytes;
        start = new @VpnNo int[descriptors];
        end = new @VpnNo int[descriptors];
        users = new int[descriptors];
        tags = new byte[descriptors][maxPages * tagBytes];
    }

    int descriptors() {
        return users.length;
    }

    int users(int descriptor) {
        return users[descriptor];
    }

    @VpnNo
    int start(int descriptor) {
        return start[descriptor];
    }

    /** The last page of the range. */
    @VpnNo
    int end(int descriptor) {
        return end[descriptor];
    }

    int descriptorOf(@VpnNo int va) {
        for (int i = 0; i < users.length; i++) {
            if (users[i] > 0 && start[i] <= va && va <= end[i]) {
                return i;
            }
        }
        return NO_DESCRIPTOR;
    }

    boolean hasFree() {
        return Arrays.stream(users).anyMatch(n -> n == 0);
    }

    /**
     * Gives a free descriptor a range that starts at {@code va}, and returns the descriptor. The range has
     * {@link #maxPages} pages, or fewer if it would go beyond {@code lastVa} or overlap a range in use. (Linux then
     * extends the range downwards, but the model does not.) Requires {@link #hasFree}. The descriptor counts as free
     * until {@link #addUser}.
     */
    int assignFreeDescriptor(@VpnNo int va, @VpnNo int lastVa) {
        for (int i = 0; i < users.length; i++) {
            if (users[i] == 0) {
                start[i] = va;
                end[i] = Ids.vpn(Math.min(lastVa, va + maxPages - 1));
                for (int other = 0; other < users.length; other++) {
                    boolean beginsInside = users[other] > 0 && start[other] > va && start[other] <= end[i];
                    if (beginsInside) {
                        end[i] = Ids.vpn(start[other] - 1);
                    }
                }
                return i;
            }
        }
        throw new IllegalStateException("no descriptor is free");
    }

    void addUser(int descriptor) {
        changeUsers(descriptor, 1);
    }

    /** Dropping the last user frees the descriptor and its saved tags. */
    void dropUser(int descriptor) {
        changeUsers(descriptor, -1);
    }

    /** Adds 1 or -1 to the user count, which never rises above 127. At zero, resets the descriptor's tags and range. */
    void changeUsers(int descriptor, int delta) {
        users[descriptor] = Math.min(users[descriptor] + delta, Byte.MAX_VALUE);
        if (users[descriptor] == 0) {
            Arrays.fill(tags[descriptor], (byte) 0);
            start[descriptor] = Ids.vpn(0);
            end[descriptor] = Ids.vpn(0);
        }
    }

    void put(int descriptor, @VpnNo int va, byte[] packed) {
        System.arraycopy(packed, 0, tags[descriptor], (va - start[descriptor]) * tagBytes, tagBytes);
    }

    byte[] get(int descriptor, @VpnNo int va) {
        int at = (va - start[descriptor]) * tagBytes;
        return Arrays.copyOfRange(tags[descriptor], at, at + tagBytes);
    }

    /** Each descriptor takes three longs for its start, end and users, and one long for each tag byte. */
    int snapshotLongs() {
        return users.length * (3 + tags[0].length);
    }

    void save(long[] out, int at) {
        int next = at;
        for (int i = 0; i < users.length; i++) {
            out[next++] = start[i];
            out[next++] = end[i];
            out[next++] = users[i];
            for (byte b : tags[i]) {
                out[next++] = b;
            }
        }
    }

    void load(long[] in, int at) {
        int next = at;
        for (int i = 0; i < users.length; i++) {
            start[i] = Ids.vpn((int) in[next++]);
            end[i] = Ids.vpn((int) in[next++]);
            users[i] = (int) in[next++];
            for (int b = 0; b < tags[i].length; b++) {
                tags[i][b] = (byte) in[next++];
            }
        }
    }
}
