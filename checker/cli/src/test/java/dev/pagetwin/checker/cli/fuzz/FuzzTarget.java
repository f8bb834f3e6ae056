package dev.pagetwin.checker.cli.fuzz;

import java.util.List;

/**
 * A parser under test. It must accept a hostile input, or reject it with its declared error. Whatever a target throws
 * is a crash. A new reader is one more class in {@link FuzzTargets}.
 */
public interface FuzzTarget {
    /** In one word: the option of {@code fuzz.sh}, and the directory of the corpus. */
    String name();

    /** The longest input, in bytes, that is of interest. */
    int longest();

    /** The valid inputs that fuzzing starts from. */
    List<byte[]> seeds() throws Exception;

    /** Whether the input was read; if not, it was refused as it should be. */
    boolean take(byte[] input) throws Exception;
}
