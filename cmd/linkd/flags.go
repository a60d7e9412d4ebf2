package main

import "github.com/urfave/cli/v2"

// group puts flags under a heading of the help, which sorts its headings.
func group(heading string, flags ...cli.Flag) []cli.Flag {
	for _, flag := range flags {
		switch f := flag.(type) {
		case *cli.StringFlag:
			f.Category = heading
		case *cli.GenericFlag:
			f.Category = heading
		case *cli.BoolFlag:
			f.Category = heading
		case *cli.IntFlag:
			f.Category = heading
		}
	}
	return flags
}

func textFlag(to *string, name, usage string) cli.Flag {
	return &cli.StringFlag{Name: name, Usage: usage, Destination: to}
}

func listFlag(to *string, name, usage string) cli.Flag {
	return &cli.GenericFlag{Name: name, Usage: usage, Value: (*commaList)(to)}
}

// commaList is a flag that collects its values if it is repeated.
type commaList string

func (l *commaList) String() string { return string(*l) }

func (l *commaList) Set(text string) error {
	if *l != "" {
		*l += ","
	}
	*l += commaList(text)
	return nil
}
