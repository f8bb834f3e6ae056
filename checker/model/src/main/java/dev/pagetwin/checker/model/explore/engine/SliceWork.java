package dev.pagetwin.checker.model.explore.engine;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The two phases of a search level: expand a {@link Slice} into messages, and build the next slice from the
 * messages received. Both depend only on their arguments. Neither thread-safe nor reentrant.
 */
public final class SliceWork {
    /** Frontier chunk size in words: trades message overhead against memory use. */
    private static final int CHUNK_WORDS = 1 << 13;

    /** The number of received words to buffer before processing them. */
    private static final int MAIL_WORDS = 1 << 21;

    private final Model model;
    private final int partitions;
    private final int partitionBits;
    private final int slices;
    private final int width;
    private final int payloadWords;
    private final Violations violations = new Violations();
    private final Expansion expansion;
    private final Successors found;
    private final long[] head;

    /**
     * @param partitions a power of two; breaks ties between traces of equal length
     * @param slices at most {@code partitions}; does not affect the result
     * @throws IllegalArgumentException if {@code slices} is not 1 to {@code partitions}
     */
    public SliceWork(Model model, int partitions, int slices) {
        if (slices < 1 || slices > partitions) {
            throw new IllegalArgumentException("found " + slices + " slices, expected 1 to " + partitions);
        }
        this.model = model;
        this.partitions = partitions;
        this.partitionBits = Integer.numberOfTrailingZeros(partitions);
        this.slices = slices;
        this.width = model.keys().words();
        this.payloadWords = model.payloadWords();
        this.expansion = new Expansion(model, partitionBits, violations);
        this.found = new Successors(width, payloadWords != 0);
        this.head = new long[width + 2];
    }

    /** The slice before the first level. */
    public Slice empty(int slice) {
        int from = Slice.first(slice, slices, partitions);
        int end = Slice.first(slice + 1, slices, partitions);
        return new Slice(slice, from, end - from, model.actions().size());
    }

    /** The initial states. */
    public List<ShuffleMessage> initial() {
        expansion.initial(found);
        Deque<ShuffleMessage> messages = new ArrayDeque<>();
        pack(messages);
        return new ArrayList<>(messages);
    }

    /** An empty cache of sent keys for the slice. */
    public SentKeys sent(int slice) {
        return new SentKeys(slice, width, partitions, SentKeys.mostBits(slices, width, partitions));
    }

    /**
     * Expands the frontier of a slice. The last message is addressed to the slice itself and carries its statistics.
     *
     * @param sent the keys that the slice sent at lower levels; must not be shared until the iterator is exhausted
     */
    public Iterator<ShuffleMessage> expand(Slice slice, int level, SentKeys sent) {
        violations.clear();
        expansion.tally().clear();
        sent.begin(slice.number, level);
        return new Outbox(slice, sent);
    }

    /** Whether the running expansion has met a violation. */
    boolean foundViolation() {
        return violations.isStopped() || Violations.isSome(violations.step());
    }

    private final class Outbox implements Iterator<ShuffleMessage> {
        private final Slice slice;
        private final SentKeys sent;
        private final Deque<ShuffleMessage> ready = new ArrayDeque<>();
        private int chunk;
        private boolean reported;

        private Outbox(Slice slice, SentKeys sent) {
            this.slice = slice;
            this.sent = sent;
        }

        @Override
        public boolean hasNext() {
            while (ready.isEmpty() && !reported) {
                if (chunk < slice.words.length && !violations.isStopped()) {
                    expansion.expand(found, slice.firsts[chunk], slice.records[chunk], slice.words[chunk]);
                    chunk++;
                    sent.dropFrom(found);
                    pack(ready);
                } else {
                    ready.add(new ShuffleMessage(
                            ShuffleMessage.address(slice.number, ShuffleMessage.LAST), encodeReport()));
                    reported = true;
                }
            }
            return !ready.isEmpty();
        }

        /** @throws NoSuchElementException if all messages have been returned */
        @Override
        public ShuffleMessage next() {
            if (!hasNext()) {
                throw new NoSuchElementException();
            }
            return ready.removeFirst();
        }
    }

    private long[] encodeReport() {
        return SliceReport.of(expansion.tally(), violations);
    }

    /** Packs the successors into one message per destination slice. */
    private void pack(Deque<ShuffleMessage> ready) {
        for (int slice = 0; slice < slices; slice++) {
            int from = found.start(Slice.first(slice, slices, partitions));
            int end = found.start(Slice.first(slice + 1, slices, partitions));
            if (from < end) {
                ready.add(new ShuffleMessage(ShuffleMessage.address(slice, found.first()), words(from, end)));
            }
        }
    }

    /** The number of successors, their keys, their origins, their payloads. */
    private long[] words(int from, int end) {
        int n = end - from;
        int carried = 0;
        for (int i = from; payloadWords != 0 && i < end; i++) {
            carried += length(i);
        }
        long[] words = new long[1 + n * (width + 1) + carried];
        words[0] = n;
        System.arraycopy(found.keys(), from * width, words, 1, n * width);
        System.arraycopy(found.origins(), from, words, 1 + n * width, n);
        int at = 1 + n * (width + 1);
        for (int i = from; payloadWords != 0 && i < end; i++) {
            int length = length(i);
            System.arraycopy(found.payload(), found.offsets()[i], words, at, length);
            at += length;
        }
        return words;
    }

    /** The words of the payload of successor i, its own length included. */
    private int length(int i) {
        return payloadWords == Model.VARIABLE ? (int) found.payload()[found.offsets()[i]] + 1 : payloadWords;
    }

    /** Builds the next slice from the previous one and its messages, which must be in address order. */
    public Slice accept(Slice before, Iterator<ShuffleMessage> messages) {
        Slice next = new Slice(
                before.number, before.from, before.links.length, model.actions().size());
        Inbox[] inboxes = inboxes(before);
        List<Unread> mail = new ArrayList<>();
        long held = 0;
        while (messages.hasNext()) {
            ShuffleMessage message = messages.next();
            if (ShuffleMessage.place(message.address()) == ShuffleMessage.LAST) {
                next.report = message.words();
                continue;
            }
            mail.add(new Unread(message));
            held += message.words().length;
            if (held > MAIL_WORDS) {
                distribute(mail, inboxes, before.from);
                held = 0;
            }
        }
        distribute(mail, inboxes, before.from);
        Frontier frontier = new Frontier();
        for (int p = 0; p < inboxes.length; p++) {
            inboxes[p].into(next, p, before.runs[p], frontier);
            // Free the inbox early: it may be large.
            inboxes[p] = new Inbox(0);
        }
        frontier.into(next);
        return next;
    }

    private Inbox[] inboxes(Slice before) {
        Inbox[] inboxes = new Inbox[before.links.length];
        int[] states = new int[inboxes.length];
        for (int chunk = 0; chunk < before.words.length; chunk++) {
            states[Links.partition(before.firsts[chunk]) - before.from] += before.records[chunk];
        }
        for (int p = 0; p < inboxes.length; p++) {
            inboxes[p] = new Inbox(states[p]);
        }
        return inboxes;
    }

    /** Delivers buffered messages one partition at a time, to keep that partition's table in the CPU cache. */
    private void distribute(List<Unread> mail, Inbox[] inboxes, int from) {
        for (int p = 0; p < inboxes.length; p++) {
            for (Unread message : mail) {
                message.into(inboxes[p], from + p);
            }
        }
        mail.clear();
    }

    /** A read cursor over a message, whose contents are sorted by partition. */
    private final class Unread {
        private final long first;
        private final long[] words;
        private final int n;
        private int i;
        private int payload;

        private Unread(ShuffleMessage message) {
            first = ShuffleMessage.place(message.address());
            words = message.words();
            n = (int) words[0];
            payload = 1 + n * (width + 1);
        }

        private void into(Inbox inbox, int partition) {
            for (; i < n; i++) {
                int key = 1 + i * width;
                long hash = Hash.at(words, key, width);
                if (Hash.partition(hash, partitionBits) != partition) {
                    return;
                }
                inbox.add(first, words, key, hash, words[1 + n * width + i], payload);
                if (payloadWords != 0) {
                    payload += payloadWords == Model.VARIABLE ? (int) words[payload] + 1 : payloadWords;
                }
            }
        }
    }

    /** The deduplicated successors received for one partition. */
    private final class Inbox {
        private final ArrivedKeys arrivals;
        private final Spool heads = new Spool(width + 2, CHUNK_WORDS);
        private final Spool payloads = new Spool(payloadWords == 0 ? width : payloadWords, CHUNK_WORDS);

        /** @param frontier the partition's frontier size; about twice as many keys are expected */
        private Inbox(int frontier) {
            arrivals = new ArrivedKeys(width, 2 * frontier);
        }

        private void add(long first, long[] words, int key, long hash, long origin, int payload) {
            if (arrivals.add(words, key, hash)) {
                System.arraycopy(words, key, head, 0, width);
                head[width] = first + Successors.parent(origin);
                head[width + 1] = origin;
                heads.addFrom(head, 0);
                if (payloadWords != 0) {
                    payloads.addFrom(words, payload);
                }
            }
        }

        /** Adds the unvisited states to the slice, in arrival order. */
        private void into(Slice next, int p, long[][] runs, Frontier frontier) {
            BitSet duplicates = arrivals.in(runs);
            next.runs[p] = ArrivedKeys.with(runs, arrivals.runWithout(duplicates), width);
            Links links = new Links();
            Spool states = new Spool(payloadWords == 0 ? width : payloadWords, CHUNK_WORDS);
            Cursor payload = payloadWords == 0 ? null : new Cursor(payloads);
            int number = 0;
            for (Spool.Segment segment : heads.segments()) {
                long[] words = segment.words();
                for (int at = 0; at < segment.used(); at += width + 2, number++) {
                    if (payload != null) {
                        payload.next();
                    }
                    if (!duplicates.get(number)) {
                        keep(words, at, payload, states, links, next.fresh);
                    }
                }
            }
            links.trim();
            next.links[p] = links.bytes();
            frontier.add(next.from + p, states);
        }

        private void keep(long[] head, int at, @Nullable Cursor payload, Spool states, Links links, long[] fresh) {
            if (payload == null) {
                states.addFrom(head, at);
            } else {
                states.addFrom(payload.words, payload.at);
            }
            long origin = head[at + width + 1];
            links.add(head[at + width], Successors.ordinal(origin));
            fresh[Successors.action(origin)]++;
        }
    }

    /** The chunks of all partitions. */
    private static final class Frontier {
        private final List<Spool.Segment> chunks = new ArrayList<>();
        private final List<Long> firsts = new ArrayList<>();

        private void add(int partition, Spool states) {
            for (Spool.Segment segment : states.segments()) {
                chunks.add(segment);
                firsts.add(Links.position(partition, segment.first()));
            }
        }

        private void into(Slice next) {
            next.firsts = firsts.stream().mapToLong(Long::longValue).toArray();
            next.records = chunks.stream().mapToInt(Spool.Segment::records).toArray();
            next.words = chunks.stream().map(Spool.Segment::trimmed).toArray(long[][]::new);
        }
    }

    /** Iterates over the records of a {@link Spool}. */
    private static final class Cursor {
        private final Spool spool;
        private int segment = -1;
        private int left;
        private long[] words = {};
        private int at;

        private Cursor(Spool spool) {
            this.spool = spool;
        }

        private void next() {
            if (left == 0) {
                Spool.Segment nextSegment = spool.segments().get(++segment);
                words = nextSegment.words();
                left = nextSegment.records();
                at = 0;
            } else {
                at = spool.after(words, at);
            }
            left--;
        }
    }
}
