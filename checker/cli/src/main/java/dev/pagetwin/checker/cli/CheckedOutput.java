package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.common.result.Output;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Locale;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Standard output that remembers its first write error. A broken pipe is not an error. */
final class CheckedOutput extends OutputStream {
    private final OutputStream target;
    private @Nullable IOException firstError;

    CheckedOutput(OutputStream target) {
        this.target = target;
    }

    /** @throws IOException if this is the first write that fails; later output is dropped */
    @Override
    public void write(int b) throws IOException {
        write(new byte[] {(byte) b}, 0, 1);
    }

    /** @throws IOException if this is the first write that fails; later output is dropped */
    @Override
    public void write(byte[] bytes, int from, int length) throws IOException {
        if (firstError == null) {
            try {
                target.write(bytes, from, length);
            } catch (IOException e) {
                firstError = e;
                throw e;
            }
        }
    }

    /** @throws IOException if the underlying stream cannot be flushed */
    @Override
    public void flush() throws IOException {
        target.flush();
    }

    @Nullable
    String writeError() {
        IOException first = firstError;
        if (first == null
                || String.valueOf(first.getMessage()).toLowerCase(Locale.ROOT).contains("broken pipe")) {
            return null;
        }
        return "the results cannot be printed, " + Output.reason(first);
    }
}
