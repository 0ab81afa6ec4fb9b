using System.Text.RegularExpressions;

namespace Quoll.Tests.Docs;

public class LinkTests
{
    private const string Index = "docs/README.md";

    [Fact]
    public void Every_link_leads_to_a_file_and_to_its_heading()
    {
        var anchors = Repository.Pages.ToDictionary(page => Path.GetFullPath(page.Path, Repository.Root), AnchorsOf);

        Repository.AssertNone(
            from page in Repository.Pages
            from link in LinksOf(page)
            let headings = anchors.GetValueOrDefault(link.File, [])
            where link.Anchor.Length == 0 ? !Path.Exists(link.File) : !headings.Contains(link.Anchor)
            select $"{page.Path}: {Path.GetRelativePath(Repository.Root, link.File)}#{link.Anchor}");
    }

    [Fact]
    public void The_index_links_every_page_of_the_manual()
    {
        var linked = LinksOf(Repository.Pages.Single(page => page.Path == Index)).Select(link => link.File).ToHashSet();

        Repository.AssertNone(
            from page in Repository.Pages
            where page.Path.Split('/') is ["docs", _, _]
            where !linked.Contains(Path.GetFullPath(page.Path, Repository.Root))
            select page.Path);
    }

    /// <summary>The links to files of the repository, with full paths.</summary>
    private static IEnumerable<(string File, string Anchor)> LinksOf(SourceFile page) =>
        from link in Regex.Matches(ProseOf(page), @"\]\((?![a-z]+:)([^)#\s]*)#?([^)\s]*)\)")
        let relative = link.Groups[1].Length == 0 ? page.Path : $"{page.Path}/../{link.Groups[1]}"
        select (Path.GetFullPath(relative, Repository.Root), link.Groups[2].Value);

    private static HashSet<string> AnchorsOf(SourceFile page) =>
    [
        .. from heading in Regex.Matches(ProseOf(page), "^#+ (.*)", RegexOptions.Multiline)
           select Regex.Replace(heading.Groups[1].Value.ToLowerInvariant(), @"[^\w -]", "").Replace(' ', '-'),
    ];

    private static string ProseOf(SourceFile page) => Regex.Replace(page.Text, "```.*?```", "", RegexOptions.Singleline);
}
