package dev.pagetwin.checker.model.search.pair;

import org.checkerframework.checker.nullness.qual.Nullable;

/** Encodes and decodes values of one type as prefix-free bit strings. */
interface Coder {
    /** Appends the value's encoding. */
    void put(@Nullable Object value, Bits out);

    /** Decodes one value. */
    @Nullable
    Object get(Bits in);

    /** Skips one value and records the ids in it. The default assumes a fixed length and no ids. */
    default void pass(AnnotatedBits in) {
        in.skip(most());
    }

    /** The maximum encoded length in bits. */
    int most();
}
