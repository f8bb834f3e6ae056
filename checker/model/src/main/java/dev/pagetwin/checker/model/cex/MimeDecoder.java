package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.common.result.InputText;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;
import org.apache.james.mime4j.MimeException;
import org.apache.james.mime4j.codec.DecodeMonitor;
import org.apache.james.mime4j.codec.DecoderUtil;
import org.apache.james.mime4j.stream.BodyDescriptor;
import org.apache.james.mime4j.stream.EntityState;
import org.apache.james.mime4j.stream.Field;
import org.apache.james.mime4j.stream.MimeConfig;
import org.apache.james.mime4j.stream.MimeTokenStream;
import org.apache.james.mime4j.stream.NameValuePair;
import org.apache.james.mime4j.stream.RawBody;
import org.apache.james.mime4j.stream.RawField;
import org.apache.james.mime4j.stream.RawFieldParser;
import org.apache.james.mime4j.util.CharsetUtil;
import org.apache.james.mime4j.util.MimeParameterMapping;
import org.apache.james.mime4j.util.MimeUtil;

/** Extracts the text of a mail or an mbox. Each part is either searched for counterexamples, or named as unread. */
final class MimeDecoder {
    /** An mbox separator or a header field. Tested here, because mime4j would accept any text as headers. */
    private static final Pattern MAIL_START = Pattern.compile("From |[\\w-]++:");

    /** Any "From " line before a header field. A wrong split leaves a {@link #STRAY_ENCODING}, which is refused. */
    private static final Pattern MBOX_SEPARATOR = Pattern.compile("(?md)^From .*+\\n(?=[\\w-]++:)");

    /**
     * In a body, this field belongs to a mail or part that was not split off, and so is still encoded. A quote hides
     * only base64, since a reply quotes other mails decoded. The last form begins a uuencoded file.
     */
    private static final Pattern STRAY_ENCODING =
            Pattern.compile("(?im)^(Content-Transfer-Encoding:\\s*+(?!7bit|8bit|binary)"
                    + "|>[> ]*+Content-Transfer-Encoding:\\s*+base64|[> ]*+begin(-base64)? [0-7]{3} \\S++$)");

    /** Control characters that not even a console's log has. */
    private static final Pattern BINARY = Pattern.compile("[\\x00-\\x06\\x10-\\x1a]");

    /** Markup cannot hide the first word of a counterexample. */
    private static final Pattern FIRST_WORD = Pattern.compile("(?<![.\\w])cex\\b");

    private static final Pattern TEST_NAME = Pattern.compile("(?i).*\\.(cex|steps|litmus)(\\.\\w{1,4})?");

    private static final List<String> ENCODINGS = List.of("7bit", "8bit", "binary", "base64", "quoted-printable");

    /** mime4j stacks one input stream for each level of nested parts, so unlimited nesting would overflow the stack. */
    private static final int MAX_DEPTH = 32;

    /** The bytes of UTF-8's byte order mark, as ISO 8859-1. */
    private static final String BOM = "\u00ef\u00bb\u00bf";

    private static final String ADVICE = "; save its test as a file, and run that";

    private static final String STILL_ENCODED =
            "found an encoded mail or file inside the text, expected a MIME part" + ADVICE;

    record Decoded(List<String> texts, List<UnreadPart> unread) {}

    private MimeDecoder() {}

    static boolean isMail(byte[] bytes) {
        String start = InputText.decode(Arrays.copyOf(bytes, Math.min(bytes.length, CexLimits.MAX_LINE_LENGTH)));
        return MAIL_START.matcher(start).lookingAt();
    }

    /**
     * Input that needs no decoding is returned whole, so that the line numbers in errors match the user's file.
     *
     * @throws CexException if the mail's parts are too large or nested too deeply, or mime4j is missing
     */
    static Decoded decode(String file, byte[] bytes) throws CexException {
        String plain = InputText.decode(bytes);
        if (!isMail(bytes)) {
            boolean hidesMail = STRAY_ENCODING.matcher(plain).find();
            return new Decoded(
                    List.of(plain),
                    hidesMail ? List.of(new UnreadPart(file, STILL_ENCODED, /* isRefused= */ true)) : List.of());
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
        /** {@code firstText} is the index in {@link #texts} at which its parts begin. */
        private record Multipart(boolean isAlternative, int firstText) {}

        private final String file;
        private final List<String> texts = new ArrayList<>();
        private final List<UnreadPart> unread = new ArrayList<>();
        private final Deque<Multipart> multiparts = new ArrayDeque<>();
        private boolean needsDecoding;
        private long decodedBytes;
        private int mailNumber;
        private int partNumber;

        /** Empty if the current part has no name. */
        private String attachment = "";

        Mails(String file) {
            this.file = file;
        }

        Decoded decode(byte[] bytes, String plain) throws CexException {
            // Splitting needs a String. ISO 8859-1 converts bytes to characters and back without changing any.
            String mailbox = new String(bytes, StandardCharsets.ISO_8859_1).replaceFirst("^" + BOM, "");
            if (!mailbox.contains("\n")) {
                // mime4j would take all lines that end in a bare CR for one header field.
                mailbox = mailbox.replace('\r', '\n');
            }
            for (String mail : MBOX_SEPARATOR.splitAsStream(mailbox).toList()) {
                if (mail.isEmpty()) {
                    continue;
                }
                mailNumber++;
                partNumber = 0;
                multiparts.clear();
                try {
                    readMail(mail.getBytes(StandardCharsets.ISO_8859_1));
                } catch (IOException | MimeException | IllegalArgumentException _) {
                    refuse("malformed MIME", "a mail");
                }
            }
            return new Decoded(needsDecoding ? texts : List.of(plain), unread);
        }

        private void readMail(byte[] mail) throws IOException, MimeException, CexException {
            // Otherwise mime4j drops the text that follows the header without a blank line.
            MimeTokenStream tokens = new MimeTokenStream(MimeConfig.copy(MimeConfig.PERMISSIVE)
                    .setMalformedHeaderStartsBody(true)
                    .build());
            tokens.parse(new ByteArrayInputStream(mail));
            int depth = 0;
            for (EntityState state = tokens.getState(); state != EntityState.T_END_OF_STREAM; state = tokens.next()) {
                switch (state) {
                    case T_START_MESSAGE, T_START_BODYPART -> depth++;
                    case T_END_MESSAGE, T_END_BODYPART -> depth--;
                    case T_START_HEADER -> attachment = "";
                    case T_FIELD -> noteAttachment(tokens.getField());
                    case T_START_MULTIPART ->
                        multiparts.push(new Multipart(
                                "alternative".equals(tokens.getBodyDescriptor().getSubType()), texts.size()));
                    case T_END_MULTIPART -> multiparts.pop();
                    case T_PREAMBLE, T_EPILOGUE ->
                        readText(InputText.decode(tokens.getInputStream().readAllBytes()));
                    case T_BODY -> readBody(tokens);
                    default -> {}
                }
                if (depth > MAX_DEPTH) {
                    throw new CexException(
                            file, 1, 1, "this mail nests its MIME parts over " + MAX_DEPTH + " levels deep");
                }
                needsDecoding |= depth > 1;
            }
        }

        private void noteAttachment(Field field) {
            if (!field.getName().toLowerCase(Locale.ROOT).startsWith("content-")) {
                return;
            }
            MimeParameterMapping parameters = new MimeParameterMapping();
            RawBody body = RawFieldParser.DEFAULT.parseRawBody(new RawField(field.getName(), field.getBody()));
            for (NameValuePair parameter : body.getParams()) {
                parameters.addParameter(parameter.getName(), Objects.requireNonNullElse(parameter.getValue(), ""));
            }
            for (String key : List.of("name", "filename")) {
                String name = parameters.get(key);
                if (name != null) {
                    attachment = DecoderUtil.decodeEncodedWords(name, DecodeMonitor.SILENT)
                            .strip();
                }
            }
        }

        private void readBody(MimeTokenStream tokens) throws CexException {
            partNumber++;
            BodyDescriptor body = tokens.getBodyDescriptor();
            String encoding = body.getTransferEncoding();
            if (!ENCODINGS.contains(encoding)) {
                refuse("the encoding " + CexTextRules.printable(encoding), "base64, quoted-printable or none");
                return;
            }
            byte[] content;
            try {
                content = Gzip.unpack(contentOf(tokens));
            } catch (IOException | IllegalArgumentException _) {
                refuse("damaged data", "valid " + encoding + " or gzip");
                return;
            }
            decodedBytes += content.length;
            if (decodedBytes > CexLimits.MAX_FILE_BYTES) {
                throw new CexException(
                        file, 1, 1, "the unpacked mails have more than " + CexLimits.MAX_FILE_BYTES + " bytes");
            }
            Charset charset = CharsetUtil.lookup(body.getCharset());
            if (charset == null || charset.equals(StandardCharsets.US_ASCII)) {
                // An attached counterexample is UTF-8, and seldom declares a charset.
                charset = StandardCharsets.UTF_8;
            }
            needsDecoding |= MimeUtil.isBase64Encoding(encoding)
                    || MimeUtil.isQuotedPrintableEncoded(encoding)
                    || !charset.equals(StandardCharsets.UTF_8);
            String text = new String(content, charset);
            if (CexExcerpt.countIn(InputText.decode(content)) > CexExcerpt.countIn(text)) {
                refuse("UTF-8", "the declared " + charset);
            } else {
                readContent(body.getMimeType(), text);
            }
        }

        private static byte[] contentOf(MimeTokenStream tokens) throws IOException {
            if (!MimeUtil.isBase64Encoding(tokens.getBodyDescriptor().getTransferEncoding())) {
                return tokens.getDecodedInputStream().readAllBytes();
            }
            // mime4j's decoder ignores whatever follows the padding, which may be a whole mail. The JDK's refuses it.
            String encoded = new String(tokens.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
            return Base64.getDecoder().decode(encoded.replaceAll("\\s++", ""));
        }

        private void readContent(String type, String text) {
            if (TEST_NAME.matcher(attachment).matches() && !CexExcerpt.isIn(text)) {
                refuse("no counterexample as text", "one in a part with this name");
            } else if ((type.startsWith("image/") || type.endsWith("-signature")) && isBinary(text)) {
                skip(type + " is not read");
            } else if (type.equals("text/html")) {
                readHtml(text);
            } else {
                readText(text);
            }
        }

        /** No parser reads markup, so a counterexample must be on plain lines, or in the plain alternative. */
        private void readHtml(String html) {
            int firstAlternative = texts.size();
            for (Multipart multipart : multiparts) {
                if (multipart.isAlternative()) {
                    firstAlternative = multipart.firstText();
                    break;
                }
            }
            String alternative = String.join("\n", texts.subList(firstAlternative, texts.size()));
            long mentions = FIRST_WORD.matcher(html).results().count();
            if (mentions > 0 && mentions == CexExcerpt.countIn(html) && !CexExcerpt.isIn(alternative)) {
                readText(html);
            } else if (mentions > FIRST_WORD.matcher(alternative).results().count() || hidesData(html)) {
                refuse("HTML that may have a counterexample", "plain text");
            } else {
                skip("text/html is not read");
            }
        }

        private void readText(String text) {
            if (isBinary(text)) {
                refuse("binary data", "text or gzip");
            } else if (STRAY_ENCODING.matcher(text).find()) {
                unread.add(new UnreadPart(place(), STILL_ENCODED, /* isRefused= */ true));
            }
            texts.add(text);
        }

        private static boolean isBinary(String text) {
            return BINARY.matcher(text).find();
        }

        private static boolean hidesData(String text) {
            return isBinary(text) || STRAY_ENCODING.matcher(text).find();
        }

        private void refuse(String found, String expected) {
            String reason = "found " + found + ", expected " + expected + ADVICE;
            unread.add(new UnreadPart(place(), reason, /* isRefused= */ true));
        }

        private void skip(String reason) {
            unread.add(new UnreadPart(place(), reason, /* isRefused= */ false));
        }

        private String place() {
            String part = attachment.isEmpty() ? "part " + Math.max(1, partNumber) : "the attachment " + attachment;
            return CexTextRules.printable(file + ": mail " + mailNumber + ", " + part);
        }
    }
}
