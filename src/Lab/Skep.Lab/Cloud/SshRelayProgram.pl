#!/usr/bin/perl
# Stands in for ssh: hands what is meant for simulated hosts to the lab, and all else to the real ssh. It is started thousands of times, so it loads no module.
my ($lab, $network, $folder) = ('@LAB@', '@NETWORK@', '@FOLDER@');
my @given = @ARGV;
my %option;

sub options {
    while (@ARGV && $ARGV[0] =~ /^-(.)(.*)/s) {
        shift @ARGV;
        return if $1 eq '-';
        $option{$1} = length $2 ? $2 : shift @ARGV if index('BbcDEeFIiJLlmOopQRSWw', $1) >= 0;
    }
}

sub give {
    my ($to, $rest) = @_;
    while (length $rest) {
        my $written = syswrite $to, $rest;
        return 0 unless defined $written;
        substr($rest, 0, $written) = '';
    }
    return 1;
}

options();
my $host = shift(@ARGV) // '';
options();
$host =~ s/^ssh:\/\///;
$host =~ s/^.*@//;
if (index($host, "$network.") != 0) {
    -x "$_/ssh" && $_ ne $folder && exec "$_/ssh", @given for split /:/, $ENV{PATH};
    print STDERR "ssh: there is no real ssh on this machine\n";
    exit 255;
}
exit 0 if defined $option{O};
$SIG{PIPE} = 'IGNORE';

# The numbers are AF_UNIX and SOCK_STREAM.
socket(my $relay, 1, 1, 0);
unless (connect($relay, pack('Sa*x', 1, $lab))) {
    print STDERR "ssh: connect to host $host port 22: Connection refused\n";
    exit 255;
}
give($relay, pack('N/a*', join("\0", defined $option{W} ? 'connect' : 'run', $host, $option{W} // join(' ', @ARGV))));

# The answer is the exit code, the length of the errors, the errors, and then the output until the end.
my ($answer, $has_head, $has_input) = ('', 0, 1);
while (1) {
    my $ready = '';
    vec($ready, fileno($relay), 1) = 1;
    vec($ready, 0, 1) = 1 if $has_input;
    next if select($ready, undef, undef, undef) < 0;
    if (vec($ready, fileno($relay), 1)) {
        sysread($relay, $answer, 65536, length $answer) or last;
        if (!$has_head && length $answer >= 5) {
            my ($code, $length) = unpack('CN', $answer);
            if (length $answer >= 5 + $length) {
                $has_head = 1;
                give(*STDERR, substr($answer, 5, $length));
                substr($answer, 0, 5 + $length) = '';
                $option{code} = $code;
            }
        }
        if ($has_head) {
            give(*STDOUT, $answer) or exit 255;
            $answer = '';
        }
    }
    if ($has_input && vec($ready, 0, 1)) {
        my $read = sysread(STDIN, my $input, 65536);
        if (!$read || !give($relay, $input)) {
            shutdown($relay, 1);
            $has_input = 0;
        }
    }
}
exit $option{code} if $has_head;
print STDERR "Connection to $host closed by remote host.\n";
exit 255;
