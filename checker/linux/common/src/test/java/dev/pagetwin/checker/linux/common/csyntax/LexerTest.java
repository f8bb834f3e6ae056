package dev.pagetwin.checker.linux.common.csyntax;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class LexerTest {
    @Test
    void aLiteralHidesACommentAndACommentHidesAQuote() {
        String source = "f(\"/*\\\"\", '\"'); /* \"\n*/ g // '";
        assertThat(Lexer.blank(source, Lexer.Kind.COMMENT)).isEqualTo("f(\"/*\\\"\", '\"');     \n   g     ");
        assertThat(Lexer.blank(source, Lexer.Kind.LITERAL)).isEqualTo("f(      ,    ); /* \"\n*/ g // '");
    }

    @Test
    void anUnfinishedLiteralOrCommentIsPunctuation() {
        assertThat(Token.scan("a'b\n' /* c->d", /* assembly= */ false))
                .extracting(Token::text)
                .containsExactly("a", "'", "b", "'", "/", "*", "c", "->", "d");
    }

    @Test
    void countsTheLinesOfCommentsAndContinuations() {
        List<Token> tokens = Token.scan("#if \\\r\nA /*\n*/ B\nc", /* assembly= */ false);
        assertThat(tokens).extracting(Token::line).containsExactly(1, 1, 2, 3, 3, 4);
        assertThat(tokens)
                .filteredOn(token -> !token.directive())
                .extracting(Token::text)
                .containsExactly("c");
    }
}
