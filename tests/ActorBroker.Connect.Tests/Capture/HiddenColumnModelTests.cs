namespace ActorBroker.Connect.Tests.Capture;

/// <summary>Random histories of a database in memory, whose tables have IDs as in PostgreSQL, or stamps as in MySQL.</summary>
public sealed class HiddenColumnModelTests
{
    private const int Seeds = 300;

    public static TheoryData<bool, string> Sources => new()
    {
        { true, "mask=pin" }, { true, "pick=id,note,code" }, { false, "mask=pin" }, { false, "pick=id,note,code" },
    };

    [Theory, MemberData(nameof(Sources))]
    public void A_hidden_column_is_never_published_without_a_confirmation(bool hasIds, string rule) =>
        ExpectNoFailure(seed => new HiddenColumnModel(seed, hasIds, rule, isHarmless: false));

    [Theory, MemberData(nameof(Sources))]
    public void Harmless_changes_stop_no_table(bool hasIds, string rule) =>
        ExpectNoFailure(seed => new HiddenColumnModel(seed, hasIds, rule, isHarmless: true));

    private static void ExpectNoFailure(Func<int, HiddenColumnModel> create)
    {
        var failures = Enumerable.Range(0, Seeds).Select(seed => create(seed).Run()).OfType<string>().OrderBy(text => text.Length).ToList();
        Assert.True(failures is [], $"{failures.Count} seeds fail. The shortest:\n{string.Join('\n', failures.Take(5))}");
    }
}
