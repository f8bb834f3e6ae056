<?xml version="1.0" encoding="UTF-8"?>
<!DOCTYPE module PUBLIC "-//Checkstyle//DTD Checkstyle Configuration 1.3//EN" "https://checkstyle.org/dtds/configuration_1_3.dtd">
<!-- A line can be read alone, and a public method says when it throws. -->
<module name="Checker">
  <module name="RegexpMultiline">
    <property name="format" value="/\*\*[\s*]+(It|Its|They|Their|That|Those|Of|Such as|The same,|By(?! default)) "/>
    <property name="message" value="The javadoc does not name its subject."/>
  </module>
  <module name="RegexpSingleline">
    <!-- The formatter wraps code, but no javadoc. -->
    <property name="format" value="^(?=.{121})\s*(/\*|\*|//)"/>
    <property name="message" value="Wrap the comment at 120 columns."/>
  </module>
  <module name="TreeWalker">
    <module name="IllegalIdentifierName">
      <property name="format" value="^(?!(one|some|all|any|no|none|both|each|every|what|which|it|thing|there|made|gone|begun)$)"/>
      <property name="tokens" value="VARIABLE_DEF, PARAMETER_DEF, PATTERN_VARIABLE_DEF, LAMBDA"/>
      <message key="name.invalidPattern" value="The name {0} does not say what the variable holds."/>
    </module>
    <module name="MatchXpath">
      <!-- Checkstyle cannot compare two lists of attributes, so concat turns them into strings. -->
      <property name="query" value="//QUESTION[QUESTION[preceding-sibling::*[not(self::LPAREN)]]
          or parent::ASSIGN/IDENT/concat(@text, '') = IDENT[preceding-sibling::*]/concat(@text, '')]"/>
      <message key="matchxpath.match" value="Write a nested ternary or a conditional assignment as an if."/>
    </module>
    <module name="MatchXpath">
      <property name="query" value="//LITERAL_NEW/ELIST[count(EXPR[LITERAL_TRUE or LITERAL_FALSE][not(BLOCK_COMMENT_BEGIN)]) > 1]"/>
      <message key="matchxpath.match" value="Label several boolean arguments with /* name= */."/>
    </module>
    <module name="JavadocMethod">
      <property name="id" value="throws"/>
      <property name="accessModifiers" value="public, protected"/>
      <property name="validateThrows" value="true"/>
      <property name="allowMissingParamTags" value="true"/>
      <property name="allowMissingReturnTag" value="true"/>
    </module>
    <module name="MatchXpath">
      <property name="id" value="throws"/>
      <property name="query" value="//OBJBLOCK[not(parent::LITERAL_NEW)]/(METHOD_DEF | CTOR_DEF | COMPACT_CTOR_DEF)
          [MODIFIERS[LITERAL_PUBLIC or LITERAL_PROTECTED][not(.//BLOCK_COMMENT_BEGIN)]]
          [LITERAL_THROWS or .//LITERAL_THROW[not(ancestor::LAMBDA or ancestor::LITERAL_NEW)]]"/>
      <message key="matchxpath.match" value="Add javadoc with @throws."/>
    </module>
  </module>
  <module name="SuppressionSingleFilter">
    <property name="id" value="throws"/>
    <property name="files" value="src[\\/](test|archive)[\\/]"/>
  </module>
</module>
