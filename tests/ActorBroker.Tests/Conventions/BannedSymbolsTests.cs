namespace ActorBroker.Tests.Conventions;

/// <summary>What the analyzer of banned calls cannot check by itself: that its lists are valid.</summary>
public sealed class BannedSymbolsTests
{
    public static TheoryData<string> BanLists => [.. Repository.Files("src/ActorBroker.Shared/BannedSymbols")];

    /// <summary>The analyzer silently ignores a line that matches no symbol, so a typo would disable that ban.</summary>
    [Theory]
    [MemberData(nameof(BanLists))]
    public void Each_banned_symbol_exists_and_names_its_replacement(string list)
    {
        Type[] ofEachAssembly =
        [
            typeof(object), typeof(Console), typeof(Parallel), typeof(System.Net.Sockets.Socket), typeof(System.Net.HttpListener),
            typeof(System.Security.Cryptography.RandomNumberGenerator), typeof(System.Buffers.MemoryPool<>),
        ];
        var types = ofEachAssembly.SelectMany(type => type.Assembly.GetExportedTypes()).ToLookup(type => type.FullName!.Replace('+', '.'));
        foreach (var line in Repository.Read(list).Text.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            var name = line[2..].Split(';', '(')[0].Split("``")[0];
            var (owner, member) = (name[..name.LastIndexOf('.')], name[(name.LastIndexOf('.') + 1)..].Replace('#', '.'));
            Assert.True(line[0] == 'T' ? types.Contains(name) : types[owner].Any(type => type.GetMember(member).Length > 0), line);
            Assert.EndsWith(".", line.Split(';')[1], StringComparison.Ordinal);
        }
    }
}
