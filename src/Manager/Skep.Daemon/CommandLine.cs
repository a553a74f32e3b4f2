using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using Skep.Api.Engine;
using Skep.Api.Hosting;
using Skep.Api.Logging;
using Skep.Daemon.Alerts;
using Skep.Errands.Faults;

namespace Skep.Daemon;

/// <summary>skepd's flags. They have dockerd's names and meanings, as far as they concern a manager.</summary>
public sealed class CommandLine
{
    private const string DefaultHost = "unix:///run/skep.sock";
    private const string DefaultConfig = "/etc/skep/skepd.json";
    private const string Examples = """
        Examples:
          Serve the Docker API next to this host's engine, then create a cluster:
            skepd &
            docker -H unix:///run/skep.sock swarm init --advertise-addr 10.0.0.1

          Serve it to other hosts too, to clients with a certificate of your CA:
            skepd -H unix:///run/skep.sock -H tcp://0.0.0.0:2376 --tlsverify \
                  --tlscacert ca.pem --tlscert server-cert.pem --tlskey server-key.pem

          Run a manager on a host without an engine:
            skepd --engine none

        Each setting can also be an environment variable: SKEPD_DATA_DIR for --data-dir, SKEPD_HOSTS for -H (comma-separated).
        Flags take precedence. SIGHUP reloads the configuration file and the TLS files.
        """;

    private readonly Option<string[]> _hosts = new("--host", "-H")
    {
        Description =
            $"Address for the Docker API: unix:///path or tcp://address:port; can be repeated (default {DefaultHost})",
        HelpName = "address",
    };
    private readonly Option<bool> _tlsVerify = new("--tlsverify")
    {
        Description = "Use TLS on tcp:// addresses, and require client certificates signed by --tlscacert",
    };
    private readonly Option<string> _tlsCaCert = new("--tlscacert") { Description = "Trust client certificates signed only by this CA (default ~/.docker/ca.pem)", HelpName = "file" };
    private readonly Option<string> _tlsCert = new("--tlscert") { Description = "TLS certificate of this server (default ~/.docker/cert.pem)", HelpName = "file" };
    private readonly Option<string> _tlsKey = new("--tlskey")
    {
        Description = "Private key for --tlscert (default ~/.docker/key.pem)",
        HelpName = "file",
    };
    private readonly Option<bool> _insecureTcp = new("--insecure-tcp")
    {
        Description =
            "Allow non-loopback tcp:// addresses without TLS. Anyone who can connect has root access to this host",
    };
    private readonly Option<string> _engine = new("--engine") { Description = "Socket of the local Docker Engine, or none (default unix:///var/run/docker.sock)", HelpName = "address" };
    private readonly Option<string> _dataDir = new("--data-dir")
    {
        Description = "Directory for all state (default /var/lib/skep)",
        HelpName = "dir",
    };
    private readonly Option<string> _hookAddr = new("--hook-addr")
    {
        Description = "Receive GitOps webhooks (skep deploy --follow) at http://IP:PORT",
        HelpName = "IP:PORT",
    };
    private readonly Option<string> _metricsAddr = new("--metrics-addr") { Description = "Serve Prometheus metrics at http://IP:PORT/metrics", HelpName = "IP:PORT" };
    private readonly Option<string> _webhook = new("--webhook")
    {
        Description = "Post a JSON alert to this URL when a problem begins, gets worse or ends",
        HelpName = "URL",
    };
    private readonly Option<string> _receivers = new("--receivers")
    {
        Description = "More receivers of alerts, by name: webhooks for some projects or severities, Alertmanagers and heartbeats",
        HelpName = "JSON",
    };
    private readonly Option<string> _dashboard = new("--dashboard")
    {
        Description =
            "Serve the team dashboard. Users log in with the --dashboard-token or, with --tlsverify, a client certificate",
        HelpName = "IP:PORT",
    };
    private readonly Option<string> _dashboardToken = new("--dashboard-token")
    {
        Description = "File with the token for --dashboard; created if it is missing",
        HelpName = "file",
    };
    private readonly Option<bool> _dashboardWrite = new("--dashboard-write")
    {
        Description = "Allow changes to services and nodes from the dashboard",
    };
    private readonly Option<string> _config = new("--config", "--config-file")
    {
        Description =
            "JSON configuration file, keyed by flag name (\"hosts\" for -H). A setting cannot also be a flag (default "
            + $"{DefaultConfig}, if it exists)",
        HelpName = "file",
    };
    private readonly Option<bool> _validate = new("--validate")
    {
        Description = "Validate the configuration and the files that it names, and exit",
    };
    private readonly Option<bool> _testWebhook = new("--test-webhook")
    {
        Description = "Send a test alert to the webhook and all other receivers, and exit",
    };
    private readonly Option<bool> _debug = new("--debug", "-D") { Description = "Same as --log-level debug" };
    private readonly Option<string> _logLevel = new("--log-level", "-l") { Description = $"{string.Join(", ", LogLevels.Names)} (default info)", HelpName = "level" };
    private readonly Option<string> _logFormat = new("--log-format") { Description = "text or json (default text)", HelpName = "format" };
    private readonly Func<string, string?> _environment;

    // The keys of the configuration file. They are the flags' names, except for the list of hosts.
    private readonly Dictionary<string, Option> _settings;

    /// <param name="environment">Finds an environment variable; by default, one of this process.</param>
    public CommandLine(Func<string, string?>? environment = null)
    {
        _environment = environment ?? Environment.GetEnvironmentVariable;
        _settings = new Dictionary<string, Option>
        {
            ["hosts"] = _hosts,
            ["tlsverify"] = _tlsVerify,
            ["tlscacert"] = _tlsCaCert,
            ["tlscert"] = _tlsCert,
            ["tlskey"] = _tlsKey,
            ["insecure-tcp"] = _insecureTcp,
            ["engine"] = _engine,
            ["data-dir"] = _dataDir,
            ["metrics-addr"] = _metricsAddr,
            ["hook-addr"] = _hookAddr,
            ["webhook"] = _webhook,
            [AlertSettings.Receivers] = _receivers,
            ["dashboard"] = _dashboard,
            ["dashboard-token"] = _dashboardToken,
            ["dashboard-write"] = _dashboardWrite,
            ["debug"] = _debug,
            ["log-level"] = _logLevel,
            ["log-format"] = _logFormat,
        };
        Root = new RootCommand("Skep's Swarm manager daemon. It runs next to a stock Docker Engine.");
        foreach (var option in _settings.Values) Root.Add(option);
        Root.Add(_config);
        Root.Add(_validate);
        Root.Add(_testWebhook);
        foreach (var option in Root.Options)
        {
            if (option is HelpOption { Action: HelpAction help }) option.Action = new HelpWithExamples(help, Examples);
            if (option is VersionOption) option.Action = new PrintVersion();
        }
    }

    internal RootCommand Root { get; }

    /// <summary>
    /// Reads the arguments and runs <paramref name="daemon"/> with them, or answers --help, --version, --validate and --test-webhook. Returns the exit code. If the
    /// arguments are wrong, it writes one line to <paramref name="errors"/> and returns 1.
    /// </summary>
    /// <param name="daemon">Gets the settings, and a function that reads them again and throws an <see cref="OptionsException"/> if they are wrong by then.</param>
    public async Task<int> RunAsync(string[] args, Func<Options, Func<Options>, Task<int>> daemon, TextWriter output, TextWriter errors)
    {
        // Response files (@file) and directives ([...]) are off, because dockerd knows neither.
        var parsed = Root.Parse(args, new ParserConfiguration { ResponseFileTokenReplacer = null });
        if (parsed.Errors.Count > 0)
        {
            await errors.WriteLineAsync($"skepd: {parsed.Errors[0].Message.ReplaceLineEndings(" ")} See 'skepd --help'.");
            return 1;
        }
        if (parsed.Action is HelpWithExamples or PrintVersion) return await parsed.InvokeAsync(new InvocationConfiguration { Output = output, Error = errors });
        Options options;
        try
        {
            options = Check(parsed);
            if (parsed.GetValue(_validate))
            {
                options.Tls?.Load();
                await errors.WriteLineAsync("configuration OK");
                return 0;
            }
            if (parsed.GetValue(_testWebhook))
                return await TestReceiversAsync(options.Receivers, output, errors);
        }
        catch (Exception e) when (e is OptionsException or ListenException)
        {
            await errors.WriteLineAsync("skepd: " + e.Message);
            return 1;
        }
        return await daemon(options, () => Check(parsed));
    }

    /// <exception cref="OptionsException">There is no receiver.</exception>
    private static async Task<int> TestReceiversAsync(IReadOnlyList<ReceiverSettings> receivers, TextWriter output, TextWriter errors)
    {
        if (receivers.Count == 0)
            throw new OptionsException("there is no webhook to test: add --webhook, or \"webhook\" in the configuration file");
        using var http = Receiver.CreateClient();
        var failures = await Task.WhenAll(receivers.Select(receiver =>
            new Receiver(receiver.Subscription, receiver.Url, http).TryAsync(DateTimeOffset.UtcNow, CancellationToken.None)));
        foreach (var (name, failure) in receivers.Select(receiver => receiver.Subscription.Name).Zip(failures))
        {
            if (failure is null)
                await output.WriteLineAsync($"The receiver '{name}' accepted the test alert. Check that it arrived.");
            else
                await errors.WriteLineAsync($"skepd: the receiver '{name}' did not accept the test alert: {failure.Reason}");
        }
        return Array.TrueForAll(failures, failure => failure is null) ? 0 : 1;
    }

    /// <exception cref="OptionsException">The arguments or the configuration file are wrong.</exception>
    private Options Check(ParseResult parsed)
    {
        var file = parsed.GetValue(_config) is { } path ? ConfigFile.Read(path) : File.Exists(DefaultConfig) ? ConfigFile.Read(DefaultConfig) : ConfigFile.Empty;
        RefuseConflicts(parsed, file);

        string? Text(string key) => Texts(key) is [.., var last] ? last : null;
        string[] Texts(string key) => file.Values.TryGetValue(key, out var fromFile) ? fromFile : Given(parsed, key);
        bool Flag(string key) => Text(key) switch
        {
            null or "false" => false,
            "true" => true,
            var other => throw new OptionsException($"\"{key}\" must be true or false, not '{other}'"),
        };

        var tls = Flag("tlsverify") ? new TlsFiles(Text("tlscacert") ?? DefaultPem("ca.pem"), Text("tlscert") ?? DefaultPem("cert.pem"), Text("tlskey") ?? DefaultPem("key.pem")) : null;
        if (tls is null && (Text("tlscacert") ?? Text("tlscert") ?? Text("tlskey")) is not null)
            throw new OptionsException("--tlscacert, --tlscert and --tlskey require --tlsverify");

        string[] hosts = Texts("hosts");
        if (hosts.Length == 0) hosts = [DefaultHost];
        var listen = new List<ListenAddress>();
        foreach (var host in hosts)
        {
            var address = Valid(() => ListenAddress.Parse(host, tls is not null));
            if (address is ListenAddress.Tcp { IsLoopback: false } && tls is null && !Flag("insecure-tcp"))
                throw new OptionsException(
                    $"{address} would give root access to anyone who can connect: add --tlsverify with --tlscacert, "
                    + "--tlscert and --tlskey, listen on 127.0.0.1, or override with --insecure-tcp");
            if (listen.Exists(other => other.ToString() == address.ToString())) throw new OptionsException($"{address} is given twice");
            listen.Add(address);
        }

        var dashboard = Text("dashboard") is { } page ? new DashboardSettings(EndPoint("dashboard", page), Text("dashboard-token"), Flag("dashboard-write")) : null;
        if (dashboard is null && (Text("dashboard-token") is not null || Flag("dashboard-write")))
            throw new OptionsException("--dashboard-token and --dashboard-write require --dashboard");
        if (dashboard is { TokenFile: null } && tls is null)
            throw new OptionsException(
                "the dashboard would be open to everybody: add --dashboard-token, or --tlsverify for client certificates");
        if (dashboard is not null && tls is null && !IPAddress.IsLoopback(dashboard.Address.Address) && !Flag("insecure-tcp"))
            throw new OptionsException(
                "the dashboard's token would cross the network in the clear: add --tlsverify, listen on 127.0.0.1 "
                + "behind a proxy, or override with --insecure-tcp");

        var level = Text("log-level") ?? "info";
        var format = Text("log-format") ?? "text";
        return new Options
        {
            Hosts = listen,
            Tls = tls,
            Engine = Text("engine") is { } engine ? Valid(() => EngineAddress.Parse(engine)) : EngineAddress.Default,
            DataDir = Path.GetFullPath(Text("data-dir") ?? "/var/lib/skep"),
            MetricsAddress = Text("metrics-addr") is { } metrics ? EndPoint("metrics", metrics) : null,
            HookAddress = Text("hook-addr") is { } hooks ? EndPoint("hook", hooks) : null,
            Dashboard = dashboard,
            Receivers = AlertSettings.Read(Text),
            LogLevel = LogLevels.Find(Flag("debug") ? "debug" : level) ?? throw new OptionsException(
                $"unknown log level '{level}': use one of {string.Join(", ", LogLevels.Names)}"),
            LogFormat = format switch
            {
                "text" => LogFormat.Text,
                "json" => LogFormat.Json,
                _ => throw new OptionsException($"unknown log format '{format}': use text or json"),
            },
        };
    }

    // dockerd's rule and words: if a setting stood in two places, the operator could not tell which one holds.
    private void RefuseConflicts(ParseResult parsed, ConfigFile file)
    {
        var unknown = file.Values.Keys.Where(k => !_settings.ContainsKey(k)).Order().ToList();
        if (unknown.Count > 0) throw new OptionsException($"the following directives don't match any configuration option: {string.Join(", ", unknown)}");
        Refuse("as a flag", "flag", key => IsGiven(parsed, _settings[key]));
        Refuse("in the environment", "environment", key => FromEnvironment(key).Length > 0);

        void Refuse(string where, string source, Func<string, bool> isThere)
        {
            var conflicts = file.Values.Where(v => isThere(v.Key)).Select(v => $"{v.Key}: (from {source}: {Show(v.Key, Given(parsed, v.Key))}, from file: {Show(v.Key, v.Value)})").ToList();
            if (conflicts.Count > 0) throw new OptionsException($"the following directives are specified both {where} and in the configuration file: {string.Join(", ", conflicts)}");
        }

        static string Show(string key, string[] values) => AlertSettings.IsSecret(key) ? "hidden"
            : key == "hosts" ? $"[{string.Join(' ', values)}]" : string.Join(' ', values);
    }

    /// <summary>A setting's values from the flags, or else from the environment.</summary>
    private string[] Given(ParseResult parsed, string key) => IsGiven(parsed, _settings[key]) ? TextsOf(parsed, _settings[key]) : FromEnvironment(key);

    private string[] FromEnvironment(string key) => _environment("SKEPD_" + key.Replace('-', '_').ToUpperInvariant()) is not { Length: > 0 } value ? []
        : key == "hosts" ? value.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        : [value];

    private static bool IsGiven(ParseResult parsed, Option option) => parsed.GetResult(option) is { Implicit: false };

    private static string[] TextsOf(ParseResult parsed, Option option)
    {
        if (parsed.GetResult(option) is not { Implicit: false } result) return [];
        // A flag without value ("-D") is true.
        return result.Tokens.Count == 0 && option.ValueType == typeof(bool) ? ["true"] : [.. result.Tokens.Select(t => t.Value)];
    }

    private static IPEndPoint EndPoint(string what, string text)
    {
        var colon = text.LastIndexOf(':');
        return colon > 0 && !text.EndsWith(']') && IPEndPoint.TryParse(text, out var endPoint) && endPoint.Port > 0
            ? endPoint
            : throw new OptionsException($"invalid {what} address '{text}': use IP:PORT, such as 127.0.0.1:9323");
    }

    private static string DefaultPem(string name) => Path.Combine(
        Environment.GetEnvironmentVariable("DOCKER_CERT_PATH") is { Length: > 0 } folder
            ? folder
            : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".docker"),
        name);

    private static T Valid<T>(Func<T> parse)
    {
        try
        {
            return parse();
        }
        catch (FormatException e)
        {
            throw new OptionsException(e.Message);
        }
    }

    private sealed class HelpWithExamples(HelpAction help, string examples) : SynchronousCommandLineAction
    {
        public override bool ClearsParseErrors => true;

        public override int Invoke(ParseResult parseResult)
        {
            var code = help.Invoke(parseResult);
            parseResult.InvocationConfiguration.Output.WriteLine(examples);
            return code;
        }
    }

    private sealed class PrintVersion : SynchronousCommandLineAction
    {
        public override bool ClearsParseErrors => true;

        public override int Invoke(ParseResult parseResult)
        {
            parseResult.InvocationConfiguration.Output.WriteLine($"skepd version {ApiHost.ProductVersion}");
            return 0;
        }
    }
}
