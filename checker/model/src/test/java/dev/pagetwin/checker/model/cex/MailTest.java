package dev.pagetwin.checker.model.cex;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

/** A counterexample survives email encoding, quoting and rewrapping. */
class MailTest {
    private static final String HEAD = """
            From 0123456789 Mon Sep 17 00:00:00 2001
            From: A Reviewer <reviewer@example.org>
            Subject: Re: [PATCH v3 2/5] mm: keep tags
             in a folio that is split
            Message-ID: <1@example.org>
            """;

    private static void assertSame(String mail) throws CexException {
        assertThat(Counterexamples.parse("mail", mail)).isEqualTo(Counterexamples.parse("f.cex", Samples.TEXT));
    }

    private static String quoted(String text, String quote) {
        return text.lines().map(line -> (quote + line).stripTrailing() + "\n").reduce("", String::concat);
    }

    @Property(tries = 300)
    void anyFileSurvivesAReply(@ForAll long seed) throws CexException {
        Counterexample cex = Samples.random(new Random(seed));
        String mail = "Hello,\n\n" + quoted(Counterexamples.print(cex), "> > ") + "> \n> thanks\n\nWhat is this?\n";
        assertThat(Counterexamples.parse("mail", mail.replace("\n", "\r\n"))).isEqualTo(cex);
    }

    @Test
    void remarksBetweenQuotedLinesAreNotRead() throws CexException {
        assertSame(HEAD + "\nSee below.\n\n"
                + quoted(Samples.TEXT, "> ").replace("> 8 ", "\nWhy does this fail?\n\n> 8 ") + "\n-- \nA Reviewer\n");
    }

    @Test
    void rejoinsLinesThatAMailerWrapped() throws CexException {
        for (int width : List.of(72, 66, 60)) {
            List<String> lines = new ArrayList<>();
            for (String line : Samples.TEXT.split("\n")) {
                int space = line.length() <= width ? -1 : line.lastIndexOf(' ', width);
                lines.add(space < 0 ? line : line.substring(0, space).stripTrailing());
                if (space >= 0) {
                    lines.add(line.substring(space + 1));
                }
            }
            Counterexample read = Counterexamples.parse("mail", HEAD + "\n" + String.join("\n", lines) + "\n");
            Counterexample sent = Counterexamples.parse("f.cex", Samples.TEXT);
            assertThat(read.steps()).isEqualTo(sent.steps());
            assertThat(read.divergence()).isEqualTo(sent.divergence());
            assertThat(String.join(" ", read.description())).isEqualTo(String.join(" ", sent.description()));
        }
    }

    @Test
    void anAttachmentIsDecoded() throws CexException {
        String body = Base64.getMimeEncoder().encodeToString(Samples.TEXT.getBytes(StandardCharsets.UTF_8));
        assertSame(HEAD + """
                MIME-Version: 1.0
                Content-Type: multipart/mixed; boundary="x"

                --x
                Content-Type: text/plain; charset=utf-8
                Content-Transfer-Encoding: quoted-printable

                It is attached =E2=80=93 see there.
                --x
                Content-Type: application/octet-stream; name="found.cex"
                Content-Transfer-Encoding: base64

                """ + body + "\n--x--\n");
    }

    @Test
    void aBodyInQuotedPrintableIsDecoded() throws CexException {
        String body = Samples.TEXT
                .replace("=", "=3D")
                .replace("–", "=E2=80=93")
                .replace("é", "=C3=A9")
                .replace("shortest", "short=\nest");
        assertSame(HEAD + "Content-Type: text/plain; charset=utf-8\nContent-Transfer-Encoding: quoted-printable\n\n"
                + body);
    }

    @Test
    void reportsErrorsAtTheirPositionInTheMail() {
        String mail = "Hello\n\n" + quoted(Samples.TEXT.replace("reclaim.unmap", "reclaim.umap"), "> ");
        assertThatExceptionOfType(CexException.class)
                .isThrownBy(() -> Counterexamples.parse("mail", mail))
                .withMessage("mail:26:7: found 'reclaim.umap', expected an operation: reclaim.unmap?");
    }

    private static String base64Part(String label, Charset charset) {
        return "Content-Type: text/plain; charset=" + label + "\nContent-Transfer-Encoding: base64\n\n"
                + Base64.getMimeEncoder().encodeToString(Samples.TEXT.getBytes(charset)) + "\n";
    }

    private static String nested(int depth, String body) {
        String part = body;
        for (int i = 0; i < depth; i++) {
            part = "Content-Type: multipart/mixed; boundary=%1$s\n\n--%1$s\n%2$s\n--%1$s--\n".formatted(i + "x", part);
        }
        return part;
    }

    @Test
    void searchesEveryMailOfAnMbox() throws CexException {
        assertSame(HEAD + nested(1, "\nAny example?") + "\n" + HEAD + base64Part("utf-8", StandardCharsets.UTF_8) + "\n"
                + HEAD + "\nThanks\n");
    }

    @Test
    void decodesNestedAndForwardedParts() throws CexException {
        assertSame(HEAD + nested(3, "Content-Type: message/rfc822\n\n" + base64Part("utf-8", StandardCharsets.UTF_8)));
    }

    @Test
    void usesTheDeclaredCharsetOrElseUtf8() throws CexException {
        assertSame(HEAD + base64Part("utf-16", StandardCharsets.UTF_16));
        assertSame(HEAD + base64Part("gb18030", Charset.forName("GB18030")));
        assertSame(HEAD + base64Part("unknown?", StandardCharsets.UTF_8));
    }

    @Test
    void rejectsDeepNesting() {
        for (String body : List.of(nested(500, "\n"), "Content-Type: message/rfc822\n\n".repeat(2000))) {
            assertThatExceptionOfType(CexException.class)
                    .isThrownBy(() -> Counterexamples.parse("mail", HEAD + body))
                    .withMessage("mail:1:1: this mail nests its MIME parts over 32 levels deep");
        }
    }

    @Test
    void reportsMalformedMimeInOneLine() {
        String multipart = "Content-Type: multipart/mixed";
        for (String body : List.of(
                multipart + "\n\n--x\n",
                multipart + "; boundary=\"\"\n\n--\n",
                multipart + "; boundary=x\n\n--x\nContent-",
                multipart + "; boundary=" + "x".repeat(9000) + "\n\n--x",
                "Content-Transfer-Encoding: base64\n\n=?A=",
                "Content-Transfer-Encoding: quoted-printable\n\n=Z=\r=")) {
            assertThatExceptionOfType(CexException.class)
                    .isThrownBy(() -> Counterexamples.parse("mail", HEAD + body))
                    .withMessageMatching("mail:.*found .*, expected .*");
        }
    }
}
