using Quoll.Server.Config;

namespace Quoll.Tests.Server.Config;

/// <summary>What Java 17 accepts in a JAAS file, and what it refuses.</summary>
public sealed class JaasFileTests
{
    [Theory]
    [InlineData("Server { a.B required k=\"v\"; };")]
    [InlineData("Server\n{\na.B\nREQUIRED\nk\n=\n\"v\"\n;\n}\n;")]
    [InlineData("Server{a.B optional k=v;};")]
    [InlineData("/* a\nb */ Server { // c\r\n a.B Requisite \"k\" = v; };")]
    [InlineData("\"Server\" { \"a.B\" \"sufficient\" k=\"old\" k=\"v\"; };")]
    public void A_module_has_a_class_a_flag_and_options(string text)
    {
        var module = Assert.Single(Good(text).Sections["Server"]);

        Assert.Equal("a.B", module.ClassName);
        Assert.Equal(("k", "v"), (module.Options.Keys.Single(), module.Options["k"]));
    }

    [Theory]
    [InlineData("a.b-c_d", "a.b-c_d")]
    [InlineData("$x*", "$x*")]
    [InlineData("zoë", "zoë")]
    [InlineData("\"\"", "")]
    [InlineData("\"a\\\"b\\\\c\"", "a\"b\\c")]
    [InlineData("\"a\\tb\\101\\1013\\400\"", "a\tbAA3 0")]
    [InlineData("\"pässword // no comment, #1; {}\"", "pässword // no comment, #1; {}")]
    [InlineData("\"b$c${{x}}${\"", "b$c${{x}}${")]
    public void Values_are_words_or_texts_in_double_quotes(string written, string value) =>
        Assert.Equal(value, Good($"S {{ a.B required k={written}; }};").Sections["S"][0].Options["k"]);

    [Fact]
    public void A_slash_in_braces_is_the_separator_of_the_system() =>
        Assert.Equal(Path.Combine("a", "b"), Good("S { a.B required k=\"a${/}b\"; };").Sections["S"][0].Options["k"]);

    [Fact]
    public void Java_properties_in_values_are_replaced()
    {
        var options = Good("S { a.B required a=\"${user.home}/x\" b=\"${java.io.tmpdir}/x\"; };").Sections["S"][0].Options;

        Assert.Equal(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile) + "/x", options["a"]);
        Assert.Equal(Path.TrimEndingDirectorySeparator(Path.GetTempPath()) + "/x", options["b"]);
    }

    [Fact]
    public void A_file_has_sections_with_several_modules_and_empty_ones_do_not_exist()
    {
        var sections = Good("A { x.Y required; x.Z optional a=b; }; Server { }; B { x.Y required; };").Sections;

        Assert.Equal(["A", "B"], sections.Keys.Order());
        Assert.Equal(["x.Y", "x.Z"], sections["A"].Select(module => module.ClassName));
        Assert.Empty(Good("").Sections);
    }

    [Theory]
    [InlineData("S {\n a.B required\n k=\"v\";\n}", 4, "expected ; after the }")]
    [InlineData("S {\n a.B required\n k=\"v\"\n};", 4, "expected the name of an option, or ;")]
    [InlineData("S {\n a.B required\n k=\"v\",\n l=w; };", 3, "comma")]
    [InlineData("S {\n a.B\n k=\"v\"; };", 3, "expected a control flag (required, requisite")]
    [InlineData("S {\n a.B\n ; };", 3, "expected a control flag, such as 'required'")]
    [InlineData("S { a.B required\n user_bob=12345; };", 2, "begins with a digit")]
    [InlineData("S { a.B required\n keyTab=/etc/x; };", 2, "with a / must be in double quotes")]
    [InlineData("S { a.B required\n k='v'; };", 2, "single ones")]
    [InlineData("S { a.B required\n k=\"v;\n };", 2, "missing closing quote")]
    [InlineData("S { a.B required\n k=\"${no.such}\"; };", 2, "${user.home}")]
    [InlineData("S { a.B required\n k v; };", 2, "expected = after")]
    [InlineData("S { a.B required\n k=; };", 2, "expected the value")]
    [InlineData("# comment\nS { a.B required; };", 1, "begins with //")]
    [InlineData("\n/* S { a.B required; };", 2, "unterminated comment")]
    [InlineData("S { a.B required; };\nS { a.B required; };", 2, "exists already")]
    [InlineData("S", 1, "expected {")]
    [InlineData("{", 1, "expected the name of a section")]
    [InlineData("S { a.B required k=?; };", 1, "special characters")]
    public void A_fault_has_a_line_and_a_reason(string text, int line, string reason)
    {
        var fault = JaasFile.Parse(text).Fault!;

        Assert.Equal(line, fault.Line);
        Assert.Contains(reason, fault.Message, StringComparison.Ordinal);
    }

    private static JaasFile Good(string text)
    {
        var file = JaasFile.Parse(text);
        Assert.Null(file.Fault);
        return file;
    }
}
