package dev.pagetwin.checker.model.cex;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.apache.james.mime4j.MimeException;
import org.apache.james.mime4j.stream.BodyDescriptor;
import org.apache.james.mime4j.stream.EntityState;
import org.apache.james.mime4j.stream.MimeConfig;
import org.apache.james.mime4j.stream.MimeTokenStream;
import org.apache.james.mime4j.util.CharsetUtil;
import org.apache.james.mime4j.util.MimeUtil;

/** Decodes the bodies and attachments of a mail or an mbox, as their headers declare. */
public final class MimeDecoder {
    /** A mail starts with an mbox separator or a header field. mime4j would read any text as headers. */
    private static final Pattern MAIL_START = Pattern.compile("From |[\\w-]++:");

    /** The line before each mail of an mbox: the sender and a date. */
    private static final Pattern MBOX_SEPARATOR = Pattern.compile("(?md)^From \\S++ ++\\w{3} \\w{3} [ \\d]?\\d .*\\n");

    /** mime4j stacks one input stream for each level of nested parts, so unlimited nesting would overflow the stack. */
    private static final int MAX_DEPTH = 32;

    private MimeDecoder() {}

    /**
     * The text of each part, in order. Input that needs no decoding is returned whole, so that the line numbers in
     * errors match the user's file.
     *
     * @param file the name to use in errors
     * @throws CexException if the mail's MIME parts are malformed or nested too deeply
     */
    public static List<String> decode(String file, byte[] bytes) throws CexException {
        String plain = new String(bytes, StandardCharsets.UTF_8);
        if (!MAIL_START.matcher(plain).lookingAt()) {
            return List.of(plain);
        }
        try {
            return new Mails(file).decode(bytes, plain);
        } catch (NoClassDefFoundError withoutParser) {
            throw new CexException(
                    file, 1, 1, "this is a mail; cut the counterexample out, or put mime4j on the class path");
        }
    }

    /**
     * The code that needs the library mime4j. It is a separate class, since only the command-line tool has that library
     * on its class path.
     */
    private static final class Mails {
        private final String file;
        private final List<String> parts = new ArrayList<>();
        /** Whether the mail has nested parts, a transfer encoding or a charset other than UTF-8. */
        private boolean needsDecoding;

        Mails(String file) {
            this.file = file;
        }

        List<String> decode(byte[] bytes, String plain) throws CexException {
            try {
                // ISO 8859-1 preserves every byte.
                for (String mail : MBOX_SEPARATOR.split(new String(bytes, StandardCharsets.ISO_8859_1))) {
                    readMail(mail.getBytes(StandardCharsets.ISO_8859_1));
                }
            } catch (IOException | MimeException e) {
                throw new CexException(file, 1, 1, "this mail has malformed MIME; cut the counterexample out");
            }
            return needsDecoding ? parts : List.of(plain);
        }

        private void readMail(byte[] mail) throws IOException, MimeException, CexException {
            MimeTokenStream tokens = new MimeTokenStream(MimeConfig.PERMISSIVE);
            tokens.parse(new ByteArrayInputStream(mail));
            int depth = 0;
            for (EntityState state = tokens.getState(); state != EntityState.T_END_OF_STREAM; state = tokens.next()) {
                switch (state) {
                    case T_START_MESSAGE, T_START_BODYPART -> depth++;
                    case T_END_MESSAGE, T_END_BODYPART -> depth--;
                    case T_BODY -> readBody(tokens.getBodyDescriptor(), tokens.getDecodedInputStream());
                    default -> {}
                }
                if (depth > MAX_DEPTH) {
                    throw new CexException(
                            file, 1, 1, "this mail nests its MIME parts over " + MAX_DEPTH + " levels deep");
                }
                needsDecoding |= depth > 1;
            }
        }

        private void readBody(BodyDescriptor body, InputStream decoded) throws IOException {
            Charset charset = CharsetUtil.lookup(body.getCharset());
            if (charset == null || charset.equals(StandardCharsets.US_ASCII)) {
                // An attached counterexample is UTF-8, and seldom declares a charset.
                charset = StandardCharsets.UTF_8;
            }
            parts.add(new String(decoded.readAllBytes(), charset));
            needsDecoding |= MimeUtil.isBase64Encoding(body.getTransferEncoding())
                    || MimeUtil.isQuotedPrintableEncoded(body.getTransferEncoding())
                    || !charset.equals(StandardCharsets.UTF_8);
        }
    }
}
