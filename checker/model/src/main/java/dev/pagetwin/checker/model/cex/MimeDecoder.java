package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.common.result.InputText;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.james.mime4j.MimeException;
import org.apache.james.mime4j.stream.BodyDescriptor;
import org.apache.james.mime4j.stream.EntityState;
import org.apache.james.mime4j.stream.MimeConfig;
import org.apache.james.mime4j.stream.MimeTokenStream;
import org.apache.james.mime4j.util.CharsetUtil;
import org.apache.james.mime4j.util.MimeUtil;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Extracts the text of a mail or an mbox, so that a counterexample can be read straight from it. */
final class MimeDecoder {
    /** An mbox separator or a header field. Tested here, because mime4j would accept any text as headers. */
    private static final Pattern MAIL_START = Pattern.compile("From |[\\w-]++:");

    /** The line before each mail of an mbox, such as {@code From alice@example.org Mon Sep 17 00:00:00 2001}. */
    private static final Pattern MBOX_SEPARATOR = Pattern.compile("(?md)^From \\S++ ++\\w{3} \\w{3} [ \\d]?\\d .*\\n");

    /** mime4j stacks one input stream for each level of nested parts, so unlimited nesting would overflow the stack. */
    private static final int MAX_DEPTH = 32;

    private static final Pattern TEST_NAME =
            Pattern.compile("(?i)name=\"?([^\";]{0,200}\\.(cex|steps|litmus)(\\.\\w{1,4})?)(\"|;|\\s*$)");

    private MimeDecoder() {}

    static boolean isMail(byte[] bytes) {
        String start = InputText.decode(Arrays.copyOf(bytes, Math.min(bytes.length, CexLimits.MAX_LINE_LENGTH)));
        return MAIL_START.matcher(start).lookingAt();
    }

    /**
     * Input that needs no decoding is returned whole, so that the line numbers in errors match the user's file.
     *
     * @throws CexException if the mail's MIME parts are malformed or nested too deeply, or mime4j is missing
     */
    static List<String> decode(String file, byte[] bytes) throws CexException {
        String plain = InputText.decode(bytes);
        if (!isMail(bytes)) {
            return List.of(plain);
        }
        try {
            return new Mails(file).decode(bytes, plain);
        } catch (NoClassDefFoundError mime4jMissing) {
            throw new CexException(
                    file, 1, 1, "this is a mail; cut the counterexample out, or put mime4j on the class path");
        }
    }

    /** A class of its own, so that the outer class loads without the optional mime4j. */
    private static final class Mails {
        private final String file;
        private final List<String> parts = new ArrayList<>();
        private boolean needsDecoding;

        /** The name of the current part, if it is that of a test. */
        private @Nullable String attachedTest;

        Mails(String file) {
            this.file = file;
        }

        List<String> decode(byte[] bytes, String plain) throws CexException {
            try {
                // Splitting needs a String. ISO 8859-1 converts bytes to characters and back without changing any.
                for (String mail : MBOX_SEPARATOR.split(new String(bytes, StandardCharsets.ISO_8859_1))) {
                    readMail(mail.getBytes(StandardCharsets.ISO_8859_1));
                }
            } catch (IOException | MimeException _) {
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
                    case T_FIELD ->
                        noteAttachment(
                                tokens.getField().getName(), tokens.getField().getBody());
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

        private void noteAttachment(String field, String value) {
            Matcher name = TEST_NAME.matcher(value);
            if (field.toLowerCase(Locale.ROOT).startsWith("content-") && name.find()) {
                attachedTest = name.group(1);
            }
        }

        private void readBody(BodyDescriptor body, InputStream decoded) throws IOException, CexException {
            if (body.getMimeType().equals("text/html") && !parts.isEmpty()) {
                // This repeats the plain text before it, with markup that no parser reads.
                return;
            }
            Charset charset = CharsetUtil.lookup(body.getCharset());
            if (charset == null || charset.equals(StandardCharsets.US_ASCII)) {
                // An attached counterexample is UTF-8, and seldom declares a charset.
                charset = StandardCharsets.UTF_8;
            }
            String text = new String(decoded.readAllBytes(), charset);
            String test = attachedTest;
            attachedTest = null;
            if (test != null && !CexExcerpt.isIn(text)) {
                throw new CexException(
                        file,
                        1,
                        1,
                        "the attachment " + CexTextRules.printable(test)
                                + " has no counterexample as text; save it, and run that file");
            }
            parts.add(text);
            needsDecoding |= MimeUtil.isBase64Encoding(body.getTransferEncoding())
                    || MimeUtil.isQuotedPrintableEncoded(body.getTransferEncoding())
                    || !charset.equals(StandardCharsets.UTF_8);
        }
    }
}
