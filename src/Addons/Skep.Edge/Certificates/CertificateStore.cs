using System.Security.Cryptography;
using Skep.Client.View;
using Skep.Routes;

namespace Skep.Edge.Certificates;

/// <summary>The certificates that a cluster keeps: configs on the managers, so none is lost with a host, and all edges have the same. Orders stand there too.</summary>
/// <param name="key">Seals certificates; empty for those who only read labels.</param>
internal sealed class CertificateStore(DockerApi api, byte[] key)
{
    private const string Account = EdgeNames.Account;
    private const string Authority = EdgeNames.Authority;
    private const string Box = EdgeNames.Letterbox;
    private const string LetterLabel = "skep.edge.letter";
    private const string SealedKey = "SEALED KEY";

    /// <summary>Configs have names of at most 64 characters.</summary>
    private const int LongestHost = 30;

    private static readonly TimeSpan Memory = TimeSpan.FromDays(30);

    /// <summary>What a CA has issued must not be lost because no manager leads just now.</summary>
    private static readonly TimeSpan OutageTimeout = TimeSpan.FromMinutes(2);

    /// <summary>Whether an internal CA, or one of its certificates, was ever seen. Stock managers let it be removed.</summary>
    private volatile bool _hadRoot;

    private async Task<IReadOnlyList<Types.Config>> ConfigsAsync(CancellationToken cancellation)
    {
        var configs = (await StockAddresses.ConfigsAsync(api, cancellation)).Select(api.ConfigRecords.Checked).ToList();
        if (configs.Any(config => config.Spec.Name == Authority || Read(config)?.By == KeptCertificate.Internal))
            _hadRoot = true;
        return configs;
    }

    /// <summary>The newest certificate of each name or group of names, all orders, and what operators have brought.</summary>
    public async Task<StoredCertificates> ReadAsync(CancellationToken cancellation)
    {
        var configs = await ConfigsAsync(cancellation);
        return new(
            [.. configs.Select(Read).OfType<SealedCertificate>().GroupBy(certificate => certificate.Host).Select(versions => versions.MaxBy(certificate => certificate.Until)!).OrderBy(certificate => certificate.Host, StringComparer.Ordinal)],
            [.. configs.Select(config => CertificateOrder.Read(config.Spec.Labels) is { } order ? new StoredOrder(config.ID, config.Version.Index, order) : null).OfType<StoredOrder>()],
            [.. configs.Where(config => config.Spec.Labels?.ContainsKey(LetterLabel) == true)]);
    }

    /// <summary>Keeps a new certificate, and removes those that it replaces, or that have ended long ago.</summary>
    public Task PutAsync(KeptCertificate about, string pem, CancellationToken cancellation) =>
        api.RetryAsync(() => ReplaceAsync(about, pem, cancellation), cancellation, OutageTimeout);

    private async Task ReplaceAsync(KeptCertificate about, string pem, CancellationToken cancellation)
    {
        var forgotten = DateTimeOffset.UtcNow - Memory;
        var configs = await ConfigsAsync(cancellation);
        var former = configs.Where(config => KeptCertificate.Read(config.Spec.Labels) is { } old
            && (old.Until < forgotten || old.Names.All(name => about.Names.Contains(name, StringComparer.OrdinalIgnoreCase)))).ToList();
        var labels = Labels();
        about.Write(labels);
        var name = string.Create(
            CultureInfo.InvariantCulture, $"{NameOf("", about.Host)}_{DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()}");
        await api.Configs.CreateAsync(
            new() { Name = name, Labels = labels, Data = SealedCertificate.Seal(key, pem) }, cancellation);
        foreach (var old in former)
            await api.Configs.DeleteAsync(old.ID, cancellation);
        foreach (var other in about.By == KeptCertificate.Own ? [] : configs.Except(former))
            await WithdrawAsync(other, about.Names, cancellation);
    }

    /// <summary>Stops using a certificate for some of its names. A custom one would otherwise hide their new certificates.</summary>
    private async Task WithdrawAsync(Types.Config config, IReadOnlyList<string> names, CancellationToken cancellation)
    {
        if (config.Spec.Labels is not { } labels || KeptCertificate.Read(labels) is not { } old
            || !old.Names.Intersect(names, StringComparer.OrdinalIgnoreCase).Any())
            return;
        var spec = new Types.ConfigSpec { Name = config.Spec.Name, Labels = new(labels) };
        (old with { Host = string.Join(' ', old.Names.Except(names, StringComparer.OrdinalIgnoreCase)) }).Write(spec.Labels);
        await api.Configs.ReplaceAsync(config, spec, cancellation);
    }

    /// <summary>The certificates that have exactly this name among theirs, with the IDs of their configs.</summary>
    public async Task<IReadOnlyList<(string Id, KeptCertificate About)>> FindCertificatesAsync(string host, CancellationToken cancellation) =>
    [
        .. from config in await ConfigsAsync(cancellation)
           let about = KeptCertificate.Read(config.Spec.Labels)
           where about is not null && about.Names.Contains(host, StringComparer.OrdinalIgnoreCase)
           select (config.ID, about),
    ];

    /// <summary>For a certificate of 0.2.0, whose labels lack the ID.</summary>
    public string? RenewalIdOf(SealedCertificate certificate) =>
        certificate.RenewalId ?? RenewalInfo.IdOf(SealedCertificate.Open(key, certificate.Content));

    /// <summary>Writes down that an authority is about to be asked.</summary>
    /// <param name="present">What stands there; null for nothing.</param>
    /// <returns>Null if another control was faster.</returns>
    public async Task<StoredOrder?> ClaimAsync(StoredOrder? present, CertificateOrder order, CancellationToken cancellation)
    {
        var spec = SpecOf(order, present is null ? [0] : null);
        if (await api.ConfigRecords.TryWriteAsync(present is null ? null : ConfigOf(present), spec, cancellation) is null)
            return null;
        return (await ReadAsync(cancellation)).Orders.FirstOrDefault(stored => stored.Order == order);
    }

    public Task PutAsync(StoredOrder present, CertificateOrder order, CancellationToken cancellation) =>
        api.Configs.ReplaceAsync(ConfigOf(present), SpecOf(order, null), cancellation);

    private static Types.Config ConfigOf(StoredOrder stored) =>
        new() { ID = stored.Id, Version = new() { Index = stored.Version }, Spec = SpecOf(stored.Order, null) };

    public Task RemoveAsync(string id, CancellationToken cancellation) => api.Configs.DeleteAsync(id, cancellation);

    /// <summary>The key of the account at the authority, which is made once.</summary>
    public async Task<string> NeedAccountAsync(Func<string> make, CancellationToken cancellation) => SealedCertificate.Open(key, await NeedAsync(Account, () => SealedCertificate.Seal(key, make()), cancellation));

    /// <summary>The cluster's own authority, which is made once.</summary>
    public async Task<InternalAuthority> NeedAuthorityAsync(CancellationToken cancellation)
    {
        var (root, secret) = await NeedPairAsync(Authority, () => InternalAuthority.Make(DateTimeOffset.UtcNow), cancellation);
        return new InternalAuthority(root, secret);
    }

    /// <summary>Opens what operators have brought (<see cref="Letterbox"/>).</summary>
    public async Task<string> OpenAsync(byte[] letter, CancellationToken cancellation) => Letterbox.Open((await NeedPairAsync(Box, Letterbox.Make, cancellation)).Private, letter);

    /// <summary>Makes the letterbox, if there is none.</summary>
    public Task NeedBoxAsync(CancellationToken cancellation) => NeedPairAsync(Box, Letterbox.Make, cancellation);

    /// <summary>The authority's certificate as PEM, which needs no key to be read; null if there is none yet.</summary>
    public Task<string?> FindRootAsync(CancellationToken cancellation) => FindPublicAsync(Authority, cancellation);

    /// <summary>Hands a certificate to the control.</summary>
    /// <returns>The letter's id. It goes when the control has taken it.</returns>
    public async Task<string> PostAsync(OwnCertificate certificate, CancellationToken cancellation)
    {
        var box = await FindPublicAsync(Box, cancellation) ?? throw new CommandException(
            "the reverse proxy is not ready for certificates. Start it with 'skep edge up', and wait until 'docker "
            + "service ps skep-edge_control' shows it running");
        var labels = Labels();
        labels[LetterLabel] = "certificate";
        certificate.About.WriteOrigin(labels);
        // A controller of 0.2.0 finds letters by this label.
        labels[Docker.DockerLabels.Stack] = EdgeStack.Name;
        var name = $"{EdgeStack.Name}_letter_{Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(8))}";
        return await api.Configs.CreateAsync(
            new() { Name = name, Labels = labels, Data = Letterbox.Seal(box, certificate.Pem) }, cancellation);
    }

    private static SealedCertificate? Read(Types.Config config) =>
        KeptCertificate.Read(config.Spec.Labels) is { } about
            ? new(about.Host, about.From, about.Until, config.Spec.Data ?? [], about.By) { Issuer = about.Issuer, RenewalId = about.RenewalId }
            : null;

    /// <summary>No stack label: docker stack rm would delete the certificates and the CA.</summary>
    private static Dictionary<string, string> Labels() => [];

    private static Types.ConfigSpec SpecOf(CertificateOrder order, byte[]? data)
    {
        var labels = Labels();
        order.Write(labels);
        return new() { Name = NameOf("order_", order.Host), Labels = labels, Data = data };
    }

    /// <summary>People recognize the name by its beginning, and the rest makes it unique.</summary>
    private static string NameOf(string kind, string host)
    {
        var first = host.Split(' ')[0].TrimStart('*', '.');
        return $"{EdgeStack.Name}_{kind}{first[..Math.Min(first.Length, LongestHost)].Trim('.', '-')}_{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(host)))[..8]}";
    }

    private async Task<(string Public, string Private)> NeedPairAsync(string name, Func<(string Public, string Private)> make, CancellationToken cancellation)
    {
        var text = Encoding.UTF8.GetString(await NeedAsync(name, () =>
        {
            var (open, secret) = make();
            return Encoding.UTF8.GetBytes($"{open}\n{PemEncoding.WriteString(SealedKey, SealedCertificate.Seal(key, secret))}\n");
        }, cancellation));
        var sealedKey = text[text.IndexOf($"-----BEGIN {SealedKey}", StringComparison.Ordinal)..];
        return (PublicOf(text), SealedCertificate.Open(key, Convert.FromBase64String(sealedKey[PemEncoding.Find(sealedKey).Base64Data])));
    }

    private static string PublicOf(string pair) => pair[..pair.IndexOf($"-----BEGIN {SealedKey}", StringComparison.Ordinal)];

    private async Task<string?> FindPublicAsync(string name, CancellationToken cancellation) => await FindAsync(name, cancellation) is { } found ? PublicOf(Encoding.UTF8.GetString(found)) : null;

    private async Task<byte[]?> FindAsync(string name, CancellationToken cancellation) => (await ConfigsAsync(cancellation)).FirstOrDefault(config => config.Spec.Name == name)?.Spec.Data;

    /// <summary>Reads what is made once. If two make it at the same moment, the first one counts.</summary>
    private async Task<byte[]> NeedAsync(string name, Func<byte[]> make, CancellationToken cancellation)
    {
        if (await FindAsync(name, cancellation) is { } present)
            return present;
        var labels = name == Authority && _hadRoot ? RootChange.LabelsOf(DateTimeOffset.UtcNow) : Labels();
        await api.ConfigRecords.TryCreateAsync(new() { Name = name, Labels = labels, Data = make() }, cancellation);
        return await FindAsync(name, cancellation) ?? throw new CommandException($"config {name} was removed");
    }
}

/// <summary>What the store has.</summary>
/// <param name="Letters">Certificates that operators have brought.</param>
internal sealed record StoredCertificates(IReadOnlyList<SealedCertificate> Certificates, IReadOnlyList<StoredOrder> Orders, IReadOnlyList<Types.Config> Letters);

/// <summary>An order with the config that holds it.</summary>
internal sealed record StoredOrder(string Id, ulong Version, CertificateOrder Order);
