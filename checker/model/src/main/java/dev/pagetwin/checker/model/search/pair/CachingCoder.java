package dev.pagetwin.checker.model.search.pair;

import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A coder that caches the last decoded value and its encoding. A step leaves most objects in a state untouched, so they
 * need no re-encoding, and consecutive decoded states have much in common.
 */
final class CachingCoder implements Coder {
    private final Coder coder;
    private final Bits code = new Bits();
    private @Nullable Object read;

    CachingCoder(Coder coder) {
        this.coder = coder;
    }

    @Override
    public void put(@Nullable Object value, Bits out) {
        if (value == read && value != null) {
            out.put(code, 0, code.length());
        } else {
            coder.put(value, out);
        }
    }

    @Override
    public @Nullable Object get(Bits in) {
        if (read == null || !in.skip(code)) {
            int from = in.at();
            read = coder.get(in);
            code.clear();
            code.put(in, from, in.at());
        }
        return read;
    }

    @Override
    public void pass(AnnotatedBits in) {
        coder.pass(in);
    }

    @Override
    public int most() {
        return coder.most();
    }
}
