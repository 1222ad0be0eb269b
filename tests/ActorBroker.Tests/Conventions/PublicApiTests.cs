using System.ComponentModel;
using System.Reflection;

namespace ActorBroker.Tests.Conventions;

/// <summary>What the analyzers cannot check by themselves: that they are set up, and that accidental API stays hidden.</summary>
public sealed class PublicApiTests
{
    public static TheoryData<string> BanLists => [.. Repository.Files("src/ActorBroker.Shared/BannedSymbols")];

    [Fact]
    public void A_public_type_that_the_embedding_API_does_not_lead_to_is_hidden_from_IntelliSense()
    {
        var broker = typeof(BrokerNode).Assembly;
        HashSet<Type> api = [];
        Array.ForEach([typeof(BrokerNode), typeof(ClusterRescue), typeof(NodeStartException)], Visit);

        Assert.DoesNotContain(broker.GetExportedTypes(), type => !type.IsNested && !api.Contains(type) && !IsHidden(type));
        Assert.True(IsHidden(typeof(ActorBroker.Partitions.SweepFolders)));

        void Visit(Type type)
        {
            Array.ForEach(type.HasElementType ? [type.GetElementType()!] : type.GenericTypeArguments, Visit);
            if (type.Assembly == broker && !IsHidden(type) && api.Add(type))
            {
                foreach (var method in type.GetMethods())
                {
                    Array.ForEach([method.ReturnType, .. method.GetParameters().Select(parameter => parameter.ParameterType)], Visit);
                }
            }
        }
    }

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

    private static bool IsHidden(Type type) => type.GetCustomAttribute<EditorBrowsableAttribute>()?.State == EditorBrowsableState.Never;
}
