package dev.pagetwin.checker.model.search.pair;

import org.checkerframework.checker.nullness.qual.Nullable;

/** A coder for types with few values. Decodes each value once and then looks it up by its encoding. */
final class InterningCoder implements Coder {
    /** The longest encoding, in bits, worth a lookup table. */
    static final int MAX = 12;

    private final Coder coder;
    private final int most;
    private final @Nullable Object[] values;
    private final byte[] lengths;

    InterningCoder(Coder coder) {
        this.coder = coder;
        this.most = coder.most();
        this.values = new @Nullable Object[1 << most];
        this.lengths = new byte[1 << most];
    }

    @Override
    public void put(@Nullable Object value, Bits out) {
        coder.put(value, out);
    }

    @Override
    public @Nullable Object get(Bits in) {
        int next = (int) in.peek(most);
        if (values[next] == null) {
            learn(next, in);
        }
        in.skip(lengths[next]);
        return values[next];
    }

    /**
     * Fills a table entry. If the encoding is shorter than the index, the shared value is kept at its zero-padded
     * index.
     */
    private void learn(int next, Bits in) {
        int from = in.at();
        Object value = coder.get(in);
        int length = in.at() - from;
        in.skip(-length);
        int code = next & (1 << length) - 1;
        Object known = values[code];
        values[code] = known == null ? value : known;
        lengths[code] = (byte) length;
        values[next] = values[code];
        lengths[next] = (byte) length;
    }

    @Override
    public void pass(AnnotatedBits in) {
        coder.pass(in);
    }

    @Override
    public int most() {
        return most;
    }
}
